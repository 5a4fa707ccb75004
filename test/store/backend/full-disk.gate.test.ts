// Simulates a full disk with a file size limit. A failed commit must reject only the caller's
// promise, because an unhandled rejection would end the process.
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { program } from '../../support/program.ts';

const dir = fs.mkdtempSync(join(tmpdir(), 'frontdesk-full-'));
afterAll(() => {
  fs.rmSync(dir, { recursive: true, force: true });
});

/** In units of 512 bytes. */
const maxFileBlocks = (2 * 2 ** 20) / 512;

const script = `
  const [, module, folder] = process.argv;
  process.on('unhandledRejection', (error) => console.log('unhandled rejection', error));
  const { openLmdbBackend } = await import(module);
  const backend = await openLmdbBackend(folder);
  const entry = (i) => ({ bucket: 'key', key: Buffer.from([i]), value: Buffer.alloc(500_000) });
  let count = 0;
  try {
    for (; count < 50; count++) await backend.commit([entry(count)]);
  } catch (error) {
    console.log(count > 0, error.message);
  }
  for (let turn = 0; turn < 1000; turn++) await new Promise(setImmediate);
  process.exit();
`;

it('a commit on a full disk rejects without causing an unhandled rejection', async () => {
  const module = new URL('../../../store/backend/lmdb-backend.ts', import.meta.url).href;
  const shell = `ulimit -f ${maxFileBlocks}; exec "$0" --input-type=module -e "$1" "$2" "$3"`;
  const { stdout } = await promisify(execFile)('sh', [
    ...['-c', shell, process.execPath],
    ...[script, module, join(dir, 'backend')],
  ]);
  expect(stdout).toMatch(/^true .*\n$/);
});

it.each([12, 40])('a first start with room for %d KiB fails with an error', async (kib) => {
  const shell = `ulimit -f ${2 * kib}; exec "$0" "$1" serve --secure-port=0 --data-dir="$2"`;
  const args = ['-c', shell, process.execPath, program, join(dir, `first-${kib}`)];
  await expect(promisify(execFile)('sh', args)).rejects.toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/^frontdesk: cannot create .*db: EFBIG: file too large\n$/),
  });
});
