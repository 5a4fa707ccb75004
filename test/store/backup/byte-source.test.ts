import { devNull } from 'node:os';
import { expect, it } from '@jest/globals';
import { openFile } from '../../../store/backup/byte-source.js';

it('openFile asks for a regular file instead of calling a device or a pipe damaged', () => {
  expect(() => openFile(devNull)).toThrow(`${devNull} is not a regular file`);
});
