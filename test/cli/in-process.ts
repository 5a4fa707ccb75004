// Runs client commands in the test's process, which is much faster than starting one per command.
import fs from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { startCluster, type Cluster, type ClusterOptions } from '../../cluster/index.ts';
import { program } from '../../cli/program.ts';

/** Returns the path of a file in test/cli/inputs. */
export const input = (name: string): string =>
  fileURLToPath(new URL(`inputs/${name}`, import.meta.url));

/** Runs a client command and returns its exit code and output. */
export async function runCli(args: readonly string[]) {
  const result = { code: 0, stdout: '', stderr: '' };
  const spies = (['stdout', 'stderr'] as const).map((stream) =>
    jest.spyOn(process[stream], 'write').mockImplementation((text, onWritten) => {
      result[stream] += Buffer.from(text).toString();
      if (typeof onWritten === 'function') onWritten();
      return true;
    }),
  );
  // The program's handler for a broken pipe would outlive the command and exit this process.
  spies.push(jest.spyOn(process.stdout, 'on').mockReturnThis());
  // A command that prints a secret would otherwise protect the test run's own log.
  const fstatSync = fs.fstatSync;
  spies.push(
    jest
      .spyOn(fs, 'fstatSync')
      .mockImplementation((fd, options) =>
        fd === 1
          ? Object.assign(fstatSync(fd, options), { isFile: () => false })
          : fstatSync(fd, options),
      ),
  );
  const { noDeprecation } = process;
  try {
    result.code = await program(args);
  } finally {
    for (const spy of spies) spy.mockRestore();
    process.noDeprecation = noDeprecation;
  }
  return result;
}

/** Provides one cluster per test file, which is reset before each test. */
export function useCli(options: ClusterOptions = {}) {
  let cluster: Cluster;
  let directory = '';
  beforeAll(async () => {
    cluster = await startCluster(options);
    directory = await mkdtemp(join(tmpdir(), 'frontdesk-cli-'));
  });
  beforeEach(() => cluster.reset());
  afterAll(async () => {
    await cluster.stop();
    await rm(directory, { recursive: true });
  });

  const run = (...args: string[]) => runCli([...args, '--kubeconfig', cluster.kubeconfigPath]);

  /** Writes one YAML document per argument and returns the file's path. */
  async function write(name: string, ...documents: (object | string)[]): Promise<string> {
    const path = join(directory, name);
    await mkdir(dirname(path), { recursive: true });
    const texts = documents.map((one) => (typeof one === 'string' ? one : JSON.stringify(one)));
    await writeFile(path, texts.join('\n---\n'));
    return path;
  }

  return {
    run,
    write,
    apply: async (manifest: object, ...flags: string[]) =>
      run('apply', '-f', await write('manifest.yaml', manifest), ...flags),
    client: () => cluster.client(),
    inject: (rule: Parameters<Cluster['inject']>[0]) => cluster.inject(rule),
    kubeconfigPath: () => cluster.kubeconfigPath,
  };
}
