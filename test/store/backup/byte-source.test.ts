import { devNull } from 'node:os';
import { openFile } from '../../../store/backup/byte-source.ts';

it('openFile asks for a regular file instead of calling a device or a pipe damaged', () => {
  expect(() => openFile(devNull)).toThrow(`${devNull} is not a regular file`);
});
