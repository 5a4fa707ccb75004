// LMDB reports a zeroed page on the standard error of the process, which Jest cannot capture. The
// backend therefore runs in a child process.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { useFiles } from '../../support/use-files.ts';

beforeEach(() => useFiles({}));

const script = `
  import fs from 'node:fs';
  const { openLmdbBackend } = await import(process.argv[1]);
  const backend = await openLmdbBackend('.', { waitsForDisk: false });
  const value = Buffer.from('amount-1000');
  await backend.commit([{ bucket: 'key', key: Buffer.from('a'), value }]);

  const file = fs.readFileSync('db');
  const pageBytes = file.readUInt32LE(48);
  for (let at = 2 * pageBytes; at < file.length; at += pageBytes) {
    const page = file.subarray(at, at + pageBytes);
    if (page.subarray(-32).includes(value)) page.fill(0);
  }
  fs.writeFileSync('db', file, { flag: 'r+' });

  const view = backend.view();
  const thrown = await view.verify().catch((error) => error.message);
  console.log(JSON.stringify({ thrown, recorded: backend.damage?.message }));
  view.close();
  await backend.close();
`;

it('a zeroed page under an open backend fails verify, and is recorded', async () => {
  const module = new URL('../../../store/backend/lmdb-backend.ts', import.meta.url).href;
  const args = ['--input-type=module', '-e', script, module];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  const damaged = expect.stringContaining('db is damaged: ');
  expect(JSON.parse(stdout)).toEqual({ thrown: damaged, recorded: damaged });
});
