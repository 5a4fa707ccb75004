// The flags of both servers, and a history's run on a new frontdesk in this process. Neither server
// has the controllers of kube-controller-manager, unless the topic asks for them.
import { defaultMinor } from '../../../../apiserver/releases/release.ts';
import { systemClock } from '../../../../runtime/time/clock.ts';
import { TestServer } from '../../../support/servers/running-server.ts';
import { withFlagFiles } from './flag-files.ts';
import { observeHistory } from './session.ts';

export const sharedFlags = {
  'service-cluster-ip-range': '10.0.0.0/16',
  'service-account-issuer': 'https://kubernetes.default.svc',
  'authorization-mode': 'Node,RBAC',
  'enable-admission-plugins': 'NodeRestriction',
  'allow-privileged': true,
};

/** `options.minor` is the release of the kube-apiserver that the result is compared with. */
export function observeOurServer(topic, { minor = defaultMinor, ...options } = {}) {
  return withFlagFiles(observe)(adaptTopic(topic, minor), { ...options, minor });
}

export const adaptTopic = (topic, minor) => ({ ...topic, ...topic.forRelease?.(minor) });

async function observe(topic, options) {
  const flags = {
    ...sharedFlags,
    'kubernetes-version': `1.${options.minor}`,
    'enable-aggregation': true,
    controllers: 'flowschema-status-controller',
    ...topic.ourFlags,
  };
  const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
  let nowMs = systemClock.now();
  const elapse = (durationMs) => (nowMs += durationMs);
  const clock = topic.hasManualTime ? { ...systemClock, now: () => nowMs } : systemClock;
  const server = await TestServer.start(args, { clock, log: () => undefined });
  try {
    return await observeHistory(topic, server.api, { ...options, elapse });
  } finally {
    await server.stop();
  }
}
