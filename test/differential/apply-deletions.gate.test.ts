// Compares what `apply --force` and `apply --prune` delete: through kubectl on a real
// kube-apiserver, and through frontdesk on both servers.
import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runCli } from '../cli/in-process.ts';
import { Random } from '../store-simulation/random.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { Kubectl } from '../support/programs/kubectl.ts';
import {
  expectedDeletions,
  findDeletions,
  generateHistory,
  writeHistory,
} from './apply-deletions.ts';
import { realBinary, withOurServer, withRealServer } from './fields/servers.ts';
import { itNeeding } from '../support/needing.ts';
import { seed } from '../support/seeds.ts';

const historyCount = Number(process.env['APPLY_HISTORIES'] ?? 6);
const itWithServer = itNeeding('kube-apiserver in KUBE_BIN_DIR', existsSync(realBinary));

async function compareDeletions(directory: string, kubectl, ourTools) {
  const random = new Random(seed);
  for (let index = 0; index < historyCount; index++) {
    const history = generateHistory(random, index);
    const root = join(directory, `history-${index}`);
    await writeHistory(history, root);
    const expected = expectedDeletions(history, await findDeletions(history, root, kubectl));
    for (const [server, tool] of Object.entries(ourTools)) {
      const deleted = await findDeletions(history, root, tool);
      const label = JSON.stringify({ index, server, history });
      expect([label, deleted]).toEqual([label, expected]);
    }
  }
}

const frontdeskWith = (kubeconfig: string) => (args: string[]) =>
  runCli([...args, '--kubeconfig', kubeconfig]);

itWithServer(
  'apply --force and --prune delete what kubectl deletes, apart from the documented differences',
  async () => {
    const directory = await mkdtemp(join(tmpdir(), 'frontdesk-apply-'));
    onTestFinished(() => rm(directory, { recursive: true }));
    await withRealServer(async (realApi, release, _restart, realKubeconfig) => {
      const kubectl = await Kubectl.find(realKubeconfig, directory);
      await withOurServer(release, (api, kubeconfig) =>
        compareDeletions(
          directory,
          { api: realApi, run: (args) => kubectl.run(args) },
          {
            'kube-apiserver': { api: realApi, run: frontdeskWith(realKubeconfig) },
            frontdesk: { api, run: frontdeskWith(kubeconfig) },
          },
        ),
      );
    });
  },
  120_000 + historyCount * 20_000,
);
