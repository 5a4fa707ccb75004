// Candidates for a Lease in a real cluster, each in a process of its own.
import { kinds, startInformer } from '../../../client/index.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { Relay } from '../../support/network/relay.ts';
import { startScript } from '../real-cluster.ts';

export const leaseDurationMs = 15_000;

/** Runs three controllers, and prints the time at which each reconciliation starts. */
const candidate = `import { connect, kinds, runControllers } from 'frontdesk/client';
  const { CONFIG: kubeconfig, LEASE: name, IDENTITY: identity } = process.env;
  const stop = new AbortController();
  process.once('SIGTERM', () => stop.abort());
  const controller = (...owns) => ({
    for: { ...kinds.Namespace, fieldSelector: 'metadata.name=default' },
    owns,
    reconcile() {
      console.log(Date.now());
      return { requeueAfterMs: 50 };
    },
  });
  const { ControllerRevision, PodTemplate } = kinds;
  await runControllers(await connect({ kubeconfig }), {
    controllers: [
      controller(PodTemplate),
      controller(ControllerRevision),
      controller(PodTemplate, ControllerRevision),
    ],
    leaderElection: { name, namespace: 'kube-system', identity },
    signal: stop.signal,
  });`;

export async function startCandidate(cluster, lease, identity) {
  const relay = await Relay.open(cluster.kubeconfig);
  const env = { CONFIG: relay.kubeconfig, LEASE: lease, IDENTITY: identity };
  return Object.assign(startScript(candidate, env), { identity, relay });
}

/** Resolves to an array that receives each state of the Lease. */
export async function recordLease(cluster, name) {
  const states = [];
  const leases = { ...kinds.Lease, namespace: 'kube-system' };
  const { stop } = await startInformer(cluster.client, leases, {
    fieldSelector: `metadata.name=${name}`,
    onEvent: ({ object }) => states.push(object.spec),
  });
  onTestFinished(stop);
  return states;
}

/** Returns the times at which a replica started work without holding an unexpired Lease. */
export const findViolations = ({ identity, lines }, states) =>
  lines.map(Number).filter((startMs) => {
    // A released Lease has no holder, but keeps the time of its last renewal.
    const lease = states.findLast((it) => it.holderIdentity && Date.parse(it.renewTime) <= startMs);
    return (
      lease?.holderIdentity !== identity || startMs >= Date.parse(lease.renewTime) + leaseDurationMs
    );
  });
