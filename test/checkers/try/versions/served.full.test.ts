// Compares frontdesk as each older release with the recording of that release's kube-apiserver.
import { readFileSync } from 'node:fs';
import { startCluster } from '../../../../cluster/index.ts';
import { ApiClient } from '../../../support/clients/api-client.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { answersFile, observeCases, observeDiscovery, servedFile } from './observe.ts';

const { answers } = JSON.parse(readFileSync(answersFile, 'utf8'));
const { releases, discovery, stored } = JSON.parse(readFileSync(servedFile, 'utf8'));

it.each<string>(releases)(
  'a server of %s has the discovery, the verdicts and the stored objects of the real one',
  async (release) => {
    const cluster = await startCluster({
      kubernetesVersion: release,
      disableAdmissionPlugins: ['ServiceAccount'],
    });
    const api = await ApiClient.fromKubeconfig(cluster.url, cluster.kubeconfigPath);
    onTestFinished(async () => {
      api.close();
      await cluster.stop();
    });
    const lines = Object.keys(discovery).filter((line) => discovery[line].includes(release));
    expect(await observeDiscovery(api)).toEqual(lines.sort());
    const differences = (await observeCases(api)).flatMap((ours) => {
      const { name } = ours;
      const real = {
        answer: answers[name][release],
        stored: stored[name][releases.indexOf(release)],
      };
      return ours.answer === real.answer && ours.stored === real.stored ? [] : { ours, real };
    });
    expect(differences).toEqual([]);
  },
  300_000,
);
