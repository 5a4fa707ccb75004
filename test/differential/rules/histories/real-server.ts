// Runs a history on a new kube-apiserver. A replay does not load this file, which starts programs.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { dirname, join } from 'node:path';
import { realBinary, withRealServer } from '../../fields/servers.ts';
import { readRealMinor } from '../real-answers.ts';
import { withFlagFiles } from './flag-files.ts';
import { adaptTopic, sharedFlags } from './servers.ts';
import { observeHistory } from './session.ts';

export const observeRealServer = (topic, options) =>
  withFlagFiles(observe)(adaptTopic(topic, readRealMinor()), options);

async function observe(topic, options) {
  // With its watch cache, kube-apiserver may first run admission on a stale object.
  const flags = { ...sharedFlags, 'watch-cache': false, ...topic.realFlags };
  let cases;
  await withRealServer(async (api, _release, _restart, kubeconfig) => {
    const stopManager = topic.realControllers && startManager(topic.realControllers, kubeconfig);
    cases = await observeHistory(topic, api, options).finally(stopManager);
  }, flags);
  return cases;
}

/** Starts kube-controller-manager, and returns a function that stops it. */
function startManager(controllers, kubeconfig) {
  const beside = (name) => join(dirname(kubeconfig), name);
  const flags = [
    `--kubeconfig=${kubeconfig}`,
    `--controllers=${controllers.join()}`,
    `--service-account-private-key-file=${beside('sa-signer.key')}`,
    `--cluster-signing-cert-file=${beside('client-cert-auth-ca.crt')}`,
    `--cluster-signing-key-file=${beside('client-cert-auth-ca.key')}`,
    // By default, a wrong usage can stay for five minutes.
    '--resource-quota-sync-period=5s',
    '--kube-api-qps=500',
    '--kube-api-burst=500',
    '--leader-elect=false',
    '--secure-port=0',
  ];
  const binary = join(dirname(realBinary), 'kube-controller-manager');
  const manager = spawn(binary, flags, { stdio: 'ignore' });
  const exited = once(manager, 'exit');
  return () => {
    manager.kill('SIGKILL');
    return exited;
  };
}
