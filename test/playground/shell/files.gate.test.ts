import { Files, maxStoredBytes } from '../../../playground/shell/files.ts';

it('Files.write keeps the old file if the new content does not fit', () => {
  const files = new Files();
  files.write('large', new Uint8Array(maxStoredBytes - 3));
  files.write('backup.db', 'old');
  expect(() => files.write('backup.db', 'longer')).toThrow('at most 64 MiB');
  expect(files.read('backup.db').toString()).toBe('old');
  files.write('backup.db', 'new');
  expect(files.read('backup.db').toString()).toBe('new');
});
