// Runs client commands in the test's process, which is much faster than starting one per command.
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, beforeEach, jest } from '@jest/globals';
import { startCluster, type Cluster, type ClusterOptions } from '../../apiserver/index.js';
import { apply } from '../../cli/commands/apply.js';
import { deleteObjects } from '../../cli/commands/delete.js';
import { describeFailure } from '../../cli/output/error-message.js';
import { get } from '../../cli/commands/get.js';

const commands = { apply, delete: deleteObjects, get };

/** Returns the path of a file in test/cli/inputs. */
export const input = (name: string): string =>
  fileURLToPath(new URL(`../../../test/cli/inputs/${name}`, import.meta.url));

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

  async function run(command: keyof typeof commands, ...args: string[]) {
    const result = { code: 0, stdout: '', stderr: '' };
    const spies = (['stdout', 'stderr'] as const).map((stream) =>
      jest.spyOn(process[stream], 'write').mockImplementation((text) => {
        result[stream] += String(text);
        return true;
      }),
    );
    try {
      result.code = await commands[command]([...args, '--kubeconfig', cluster.kubeconfigPath]);
    } catch (error) {
      const { code, line } = describeFailure(error);
      result.code = code;
      result.stderr += `frontdesk: ${line}\n`;
    } finally {
      for (const spy of spies) spy.mockRestore();
    }
    return result;
  }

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
    kubeconfigPath: () => cluster.kubeconfigPath,
  };
}
