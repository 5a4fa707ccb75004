import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

const dir = fs.mkdtempSync(join(tmpdir(), 'frontdesk-address-space-'));
afterAll(() => {
  fs.rmSync(dir, { recursive: true, force: true });
});

// The script limits its own address space to what it already uses plus `spareMiB`, then writes
// 160 MiB, which is more than the initial map.
const script = `
  import { execFileSync } from 'node:child_process';
  import { readFileSync } from 'node:fs';
  const [, module, dir, spareMiB] = process.argv;
  const { openLmdbBackend } = await import(module);
  const value = Buffer.alloc(2 ** 22, 1);
  const warmUp = await openLmdbBackend(dir + '-warm-up');
  await warmUp.commit([{ bucket: 'key', key: Buffer.from([1]), value }]);
  await warmUp.close();
  const usedKiB = /VmSize:\\s+(\\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))[1];
  execFileSync('prlimit', ['--pid=' + process.pid, '--as=' + (usedKiB * 1024 + spareMiB * 2 ** 20)]);
  try {
    const backend = await openLmdbBackend(dir, { waitsForDisk: false });
    const commit = (i) => backend.commit([{ bucket: 'key', key: Buffer.from([i]), value }]);
    await commit(0);
    const view = backend.view();
    for (let i = 1; i < 40; i++) await commit(i);
    const count = (entries) => [...entries.scan('key')].filter((entry) => value.equals(entry.value)).length;
    console.log(count(view), count(backend));
  } catch (error) {
    console.log(error.message);
  }
  process.exit();
`;

async function runWithSpare(mebibytes: number): Promise<string> {
  const module = new URL('../../../store/backend/lmdb-backend.ts', import.meta.url).href;
  const args = ['--input-type=module', '-e', script, module, join(dir, `${mebibytes}`)];
  // Each malloc arena reserves 64 MiB, which would make the remaining space unpredictable.
  const env = { ...process.env, MALLOC_ARENA_MAX: '1' };
  return (await promisify(execFile)(process.execPath, [...args, `${mebibytes}`], { env })).stdout;
}

(process.platform === 'linux' ? describe : describe.skip)('under an address space limit', () => {
  it('the map grows while a view is open', async () => {
    expect(await runWithSpare(1024)).toBe('1 40\n');
  });

  it.each([
    ['the first map', 100],
    ['a larger map', 300],
  ])('the error names the limit if %s does not fit', async (_, mebibytes) => {
    expect(await runWithSpare(mebibytes)).toMatch(/^cannot map \d+ MiB for .*ulimit -v/);
  });
});
