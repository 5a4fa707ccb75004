// Requests that a real cluster would reject because a webhook's Pods are not running yet. For
// example, a chart installs a webhook and, right after it, an object that the webhook must admit.
// `try` cannot call such a webhook, so it decides from the order of the recorded requests: between
// the two, the installer must have waited for the Pods, as `kubectl rollout status` does. Elapsed
// time does not count, because a sleep guarantees nothing.
// https://kubernetes.io/docs/reference/access-authn-authz/extensible-admission-controllers/#failure-policy
import {
  isAdmissionConfigResource,
  matchedResource,
  parseMatchCriteria,
} from '../../../../apiserver/admission/matching.ts';
import {
  getObject,
  getObjects,
  getOptionalString,
  getString,
} from '../../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import {
  labelSelectorFrom,
  parseLabelSelector,
} from '../../../../apiserver/apimachinery/selectors/label-selector.ts';
import { selectorOf } from '../../../../controllers/framework/reconcile/object-cache.ts';
import { objectsInSpec } from '../../../live/known-projects.ts';
import type { RecordedRequest } from '../../../live/recorder.ts';
import { isRead, labelOf, nameOf, type Entry, type Snapshot } from '../../snapshot/snapshot.ts';
import type { Subject } from '../../snapshot/subject.ts';
import type { RunContext } from '../moments.ts';
import type { Problem, Rule, RuleAssumption } from '../rule.ts';

interface Facts {
  readonly hasMatchConditions: boolean;
  /** An earlier action of the installer that may have waited for the webhook to be ready. */
  readonly possibleWait?: string | undefined;
}

const webhookDoesNotMatch: RuleAssumption<Facts> = {
  name: 'webhook-does-not-match',
  summary: "The webhook's `matchConditions` exclude the request.",
  explain: ({ hasMatchConditions }) =>
    hasMatchConditions && 'its matchConditions exclude the request',
};

export const webhookBlocksOwnPodsRule: Rule<Facts> = {
  name: 'webhook-blocks-own-pods',
  severity: 'warning',
  summary: 'A webhook must admit its own Pods.',
  example: 'A webhook for all Pods has `failurePolicy: Fail`.',
  fix: 'Exclude its own Pods with a selector.',
  checks: { object: checkOwnPods },
  assumptions: [webhookDoesNotMatch],
};

export const webhookNotReadyRule: Rule<Facts> = {
  name: 'webhook-not-ready',
  severity: 'warning',
  summary: 'An object is created before the webhook that must admit it is ready.',
  example: 'A chart has both a webhook and an object that it must admit.',
  fix: 'Create the object in a later step, after `kubectl rollout status`. `sleep` does not count.',
  checks: { object: checkEarlyObjects },
  assumptions: [
    webhookDoesNotMatch,
    {
      name: 'installer-waits',
      summary:
        "Before it created the object, the installer ran a hook's Job or `kubectl get pods`, and that waited for the webhook's Pods.",
      explain: ({ possibleWait }) => possibleWait && `${possibleWait} waits for the webhook`,
    },
  ],
};

export const webhookNotCalledRule: Rule = {
  name: 'webhook-not-called',
  severity: 'warning',
  summary: 'A webhook was not called. It is always a note.',
  example: 'A webhook has a URL.',
  fix: 'To have it called, install the project with a command.',
  checks: { object: checkWebhookUrls },
  assumptions: [
    {
      name: 'webhook-admits',
      summary: 'A webhook that was not called admits every request unchanged.',
      explain: () => 'it admits every request unchanged',
    },
  ],
};

/** Whether the webhook is called when the object is created. */
function intercepts(subject: Subject, webhook: JsonObject, { resource, object }: Entry): boolean {
  if (resource === undefined || isAdmissionConfigResource(resource)) return false;
  const criteria = parseMatchCriteria(webhook, 'rules');
  const { name, namespace, labels } = object.metadata;
  const request = { resource, operation: 'CREATE', subresource: undefined, name } as const;
  const noEquivalentVersions = () => [];
  if (matchedResource(criteria, request, noEquivalentVersions) === undefined) return false;
  if (!criteria.objectSelector.matches(labels)) return false;
  // A namespaceSelector applies to a Namespace itself, and to no other cluster-scoped object.
  const namespaceObject =
    object.kind === 'Namespace' ? object : subject.find('Namespace', undefined, namespace ?? '');
  if (namespaceObject === undefined) return true;
  return criteria.namespaceSelector.matches(namespaceObject.metadata.labels);
}

/** Returns the Pods that the webhook's Service has selected during the subject's lifetime. */
function podsOfWebhook(subject: Subject, webhook: JsonObject): Entry[] {
  const reference = getObject(webhook, 'clientConfig', 'service');
  const namespace = getString(reference, 'namespace');
  const service = subject.find('Service', namespace, getString(reference, 'name'));
  const selector = labelSelectorFrom(service && selectorOf(service));
  return subject.snapshot
    .list('Pod', namespace)
    .filter((pod) => subject.canUse(pod) && selector.matches(pod.object.metadata.labels));
}

/** Returns the name that a get, or a list or watch with a field selector, asks for. */
function requestedName({ name, query }: RecordedRequest): string | undefined {
  return name ?? /metadata\.name==?([^,]*)/.exec(query.get('fieldSelector') ?? '')?.[1];
}

/** Whether a client can learn from the request whether the webhook's Pod is ready. */
function revealsReadiness(request: RecordedRequest, pod: Entry, snapshot: Snapshot): boolean {
  const { resource, namespace, query } = request;
  if (!isRead(request) || resource.isCustom === true) return false;
  if (namespace !== undefined && namespace !== pod.object.metadata.namespace) return false;
  if (resource.kind === 'Endpoints' || resource.kind === 'EndpointSlice') return true;
  const podOrWorkload = [pod, snapshot.rootOf(pod)].find((it) => it?.type === resource.kind);
  if (podOrWorkload === undefined) return false;
  const { metadata } = podOrWorkload.object;
  const name = requestedName(request);
  if (name !== undefined && name !== metadata.name) return false;
  return parseLabelSelector(query.get('labelSelector') ?? '').matches(metadata.labels);
}

/** The signs that the installer has waited for a webhook's Pods after creating their workload. */
interface Waits {
  /** The time from which they are certainly ready, or Infinity if nothing has waited for them. */
  readonly readyAtMs: number;
  /** The requests that showed their status. A get or a list may be part of a polling loop. */
  readonly statusReads: readonly RecordedRequest[];
  /** The next Job that is a Helm hook. Helm waits for it, and it may wait for the webhook. */
  readonly hookJob: Entry | undefined;
}

function findWaits(
  pods: readonly Entry[],
  snapshot: Snapshot,
  settledTimesMs: readonly number[],
): Waits {
  const [firstPod] = pods;
  const workload = snapshot.rootOf(firstPod) ?? firstPod;
  const deployedAtMs = workload?.createdAtMs ?? 0;
  const statusReads = snapshot.requests
    .filter(({ startedAtMs, error }) => startedAtMs > deployedAtMs && error === undefined)
    .filter((request) => pods.some((pod) => revealsReadiness(request, pod, snapshot)));
  const hookJob = snapshot.list('Job').find((job) => job.isHook && job.createdAtMs > deployedAtMs);
  // Two waits are certain: a watch, as by `kubectl wait`, and `try` letting the cluster settle.
  const watchedAtMs = statusReads.find(({ verb }) => verb === 'watch')?.endedAtMs ?? Infinity;
  const settledAtMs = settledTimesMs.find((atMs) => atMs > deployedAtMs) ?? Infinity;
  return { readyAtMs: Math.min(watchedAtMs, settledAtMs), statusReads, hookJob };
}

/** Names an action before `beforeMs` that may have been a wait, if there is one. */
function describePossibleWait(
  { statusReads, hookJob }: Waits,
  beforeMs: number,
): string | undefined {
  if (statusReads.some(({ endedAtMs }) => endedAtMs < beforeMs))
    return 'the earlier read of its status';
  if (hookJob !== undefined && hookJob.createdAtMs < beforeMs)
    return `the hook ${labelOf(hookJob.object)}`;
  return undefined;
}

/** Returns the user's objects that the webhook had to admit before its Pods were certainly ready. */
function findEarlyObjects(subject: Subject, webhook: JsonObject, readyAtMs: number): Entry[] {
  const configuredAtMs = subject.entry.createdAtMs;
  return subject.snapshot.entries.filter((entry) => {
    const isEarly = entry.createdAtMs > configuredAtMs && entry.createdAtMs < readyAtMs;
    return entry.isUserCreated && isEarly && intercepts(subject, webhook, entry);
  });
}

/** Returns the subject's webhooks that have Pods, and that fail a request if none is ready. */
function* listRequiredWebhooks(subject: Subject) {
  if (!isWebhookConfiguration(subject.entry)) return;
  for (const webhook of getObjects(subject.object, 'webhooks')) {
    const pods = podsOfWebhook(subject, webhook);
    // Other rules report a Service that is missing or selects no Pod.
    if (pods.length === 0 || webhook['failurePolicy'] === 'Ignore') continue;
    const hasMatchConditions = getObjects(webhook, 'matchConditions').length > 0;
    yield { webhook, name: getString(webhook, 'name'), pods, hasMatchConditions };
  }
}

function* checkOwnPods(subject: Subject): Iterable<Problem<Facts>> {
  for (const { webhook, name, pods, hasMatchConditions } of listRequiredWebhooks(subject))
    if (pods.every((pod) => intercepts(subject, webhook, pod)))
      yield {
        message: `webhook ${name} must admit its own Pods, so none can start while none is ready`,
        advice: '; exclude them with a namespaceSelector or an objectSelector',
        hasMatchConditions,
      };
}

function* checkEarlyObjects(
  subject: Subject,
  { settledTimesMs }: RunContext,
): Iterable<Problem<Facts>> {
  for (const { webhook, name, pods, hasMatchConditions } of listRequiredWebhooks(subject)) {
    const waits = findWaits(pods, subject.snapshot, settledTimesMs);
    for (const early of findEarlyObjects(subject, webhook, waits.readyAtMs))
      yield {
        object: nameOf(early),
        target: nameOf(subject.entry),
        message: `it was created before webhook ${name} had a ready Pod`,
        advice:
          ', so a real cluster rejects it; wait for the webhook first, or create it in a later step',
        hasMatchConditions,
        possibleWait: describePossibleWait(waits, early.createdAtMs),
      };
  }
}

export const isWebhookConfiguration = ({ type }: Entry): boolean =>
  type.endsWith('WebhookConfiguration');

/** Returns the admission webhooks of a configuration, or the conversion webhook of a CRD. */
function webhooksOf(entry: Entry): readonly JsonObject[] {
  if (isWebhookConfiguration(entry)) return getObjects(entry.object, 'webhooks');
  const isCrd = entry.type === 'CustomResourceDefinition';
  return isCrd ? objectsInSpec(entry.object, 'conversion.webhook') : [];
}

function* checkWebhookUrls({ entry }: Subject, { skipsWebhooks }: RunContext): Iterable<Problem> {
  if (!skipsWebhooks) return;
  for (const webhook of webhooksOf(entry)) {
    const url = getOptionalString(webhook, 'clientConfig', 'url');
    if (url === undefined) continue;
    const message = `the webhook at ${url} was not called`;
    yield { message };
  }
}
