// Runs a history on a new kube-apiserver, or on a new frontdesk in this process. Neither has the
// controllers of kube-controller-manager.
import assert from 'node:assert/strict';
import { TestServer } from '../../../support/servers/running-server.js';
import { withRealServer } from '../../fields/servers.js';
import { observeHistory } from './session.js';

const sharedFlags = {
  'service-cluster-ip-range': '10.0.0.0/16',
  'service-account-issuer': 'https://kubernetes.default.svc',
  'authorization-mode': 'Node,RBAC',
  'enable-admission-plugins': 'NodeRestriction',
  'allow-privileged': true,
};

export async function observeRealServer(topic, options) {
  // With its watch cache, kube-apiserver may first run admission on a stale object.
  const flags = { ...sharedFlags, 'watch-cache': false, ...topic.realFlags };
  let cases;
  await withRealServer(async (api, release) => {
    assert.equal(release, '1.34');
    cases = await observeHistory(topic, api, options);
  }, flags);
  return cases;
}

export async function observeOurServer(topic, options) {
  const flags = {
    ...sharedFlags,
    'kubernetes-version': '1.34',
    'enable-aggregation': true,
    controllers: 'flowschema-status-controller',
    ...topic.ourFlags,
  };
  const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
  const server = await TestServer.start(args, { log: () => undefined });
  try {
    return await observeHistory(topic, server.api, options);
  } finally {
    await server.stop();
  }
}
