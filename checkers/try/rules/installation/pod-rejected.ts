// Checks that a CronJob's Pods could start, without waiting for its schedule. Its Pod template is
// created as a Pod in a dry run, which shows a rejection by Pod Security or a quota. The Pod's
// resource requests are then compared with the Nodes.
//
// The `subject` is the object under test. A problem's `cause` holds the facts from which
// ../assumptions.ts may reduce it to a note, such as that a quota may have room later.
import { ApiError } from '../../../../apiserver/apimachinery/api-error.js';
import type { LocalClient } from '../../../../apiserver/apimachinery/local-client-types.js';
import type { Node, Pod } from '../../../../apiserver/kinds/objects.js';
import { allocatableOf, desiredRequestsOf } from '../../../../simulation/resources.js';
import type { Subject } from '../../snapshot/subject.js';
import type { RuleProblem } from '../rule.js';

export async function checkCronJobPod(
  subject: Subject,
  client: LocalClient,
): Promise<RuleProblem[]> {
  const { pod, entry, namespace } = subject;
  if (pod === undefined || entry.type !== 'CronJob' || entry.isGone) return [];
  const { name, labels, annotations } = pod.metadata;
  const metadata = { generateName: `${name}-`, namespace, labels, annotations };
  try {
    // Safe because the response is the Pod, with the requests that default from its limits.
    const admitted = (await client.create({ ...pod, metadata }, { dryRun: true })) as Pod;
    return [...checkResourcesFitNodes(subject, admitted)];
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return [podRejected(error)];
  }
}

function podRejected({ code, message, details }: ApiError): RuleProblem {
  // Pod Security and a quota both reject with 403, so only the message tells them apart.
  const isOverQuota = message.includes('exceeded quota');
  const isTemporary = code >= 500 || isOverQuota;
  // The Pod's generated name would differ in every run.
  const reason = message.replace(`pods "${details?.name ?? ''}" is forbidden: `, '');
  return {
    rule: 'pod-rejected',
    message: `its Jobs could not create Pods: ${reason}`,
    cause: { type: 'pod-rejected', isTemporary },
  };
}

/** CPU is counted in thousandths of a core, memory and storage in bytes, and a GPU in units. */
function formatAmount(resource: string, amount: number): string {
  if (resource === 'cpu') return `${amount / 1000}`;
  const isExtendedResource = resource.includes('/');
  return isExtendedResource ? `${amount}` : `${Number((amount / 2 ** 30).toFixed(2))}Gi`;
}

function* checkResourcesFitNodes(subject: Subject, pod: Pod): Iterable<RuleProblem> {
  const rule = 'no-matching-node';
  // Safe because the list holds Nodes.
  const nodes = subject.list('Node') as Node[];
  for (const [resource, amount] of desiredRequestsOf(pod)) {
    const largest = Math.max(0, ...nodes.map((node) => allocatableOf(node).get(resource) ?? 0));
    if (amount <= largest) continue;
    if (largest === 0) {
      // The user's cluster may have an extended resource, such as a GPU. This cause makes the problem
      // a note, because it names no `intended` value of which the resource could be a misspelling.
      const cause = { type: 'unknown-value', intended: undefined } as const;
      yield { rule, message: `its Pods request ${resource}, which no Node has`, cause };
    } else {
      const message = `its Pods request ${resource} ${formatAmount(resource, amount)}, but no Node has more than ${formatAmount(resource, largest)}`;
      yield { rule, message };
    }
  }
}
