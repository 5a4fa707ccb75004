// Finds requests that a real cluster would reject because a webhook's server is not running yet.
// The order of the requests decides, and not their timing, so a pause is not a wait.
import {
  isAdmissionConfigResource,
  matchedResource,
  parseMatchCriteria,
} from '../../../apiserver/admission/matching.js';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import {
  labelSelectorFrom,
  parseLabelSelector,
} from '../../../apiserver/apimachinery/selectors/label-selector.js';
import { selectorOf } from '../../../controllers/framework/reconcile/object-cache.js';
import {
  getObject,
  getObjects,
  getString,
} from '../../../apiserver/apimachinery/field-accessors.js';
import type { RecordedRequest } from '../../recorder.js';
import { isRead, nameOf, type Entry } from '../history.js';
import type { TryProblem } from '../problem.js';
import { labelOf, type Subject } from './subject.js';

/** Whether the webhook is called when the object is created. */
function intercepts(subject: Subject, webhook: JsonObject, { resource, object }: Entry): boolean {
  if (resource === undefined || isAdmissionConfigResource(resource)) return false;
  const criteria = parseMatchCriteria(webhook, 'rules');
  const { name, namespace, labels } = object.metadata;
  const request = { resource, operation: 'CREATE', subresource: undefined, name } as const;
  const scope =
    object.kind === 'Namespace' ? object : subject.find('Namespace', undefined, namespace ?? '');
  return (
    matchedResource(criteria, request, () => []) !== undefined &&
    criteria.objectSelector.matches(labels) &&
    (scope === undefined || criteria.namespaceSelector.matches(scope.metadata.labels))
  );
}

/** Returns the Pods that the webhook's Service has ever selected. */
function serversOf(subject: Subject, webhook: JsonObject): Entry[] {
  const reference = getObject(webhook, 'clientConfig', 'service');
  const namespace = getString(reference, 'namespace');
  const service = subject.find('Service', namespace, getString(reference, 'name'));
  const selector = labelSelectorFrom(service && selectorOf(service));
  return subject.history
    .list('Pod', namespace)
    .filter((pod) => subject.canUse(pod) && selector.matches(pod.object.metadata.labels));
}

/** Whether a client can learn from the request whether the webhook's server is ready. */
function readsServer({ history }: Subject, server: Entry, request: RecordedRequest): boolean {
  const { resource, query } = request;
  const { namespace } = server.object.metadata;
  if (!isRead(request) || resource.isCustom === true) return false;
  if ((request.namespace ?? namespace) !== namespace) return false;
  if (resource.kind === 'Endpoints' || resource.kind === 'EndpointSlice') return true;
  const read = [server, history.rootOf(server)].find((it) => it?.type === resource.kind)?.object;
  const name =
    request.name ?? /metadata\.name==?([^,]*)/.exec(query.get('fieldSelector') ?? '')?.[1];
  return (
    read !== undefined &&
    (name ?? read.metadata.name) === read.metadata.name &&
    parseLabelSelector(query.get('labelSelector') ?? '').matches(read.metadata.labels)
  );
}

/** `waitTimesMs` are the times at which the run itself had waited for the cluster. */
export function* checkWebhooks(
  subject: Subject,
  waitTimesMs: readonly number[],
): Iterable<TryProblem> {
  const { entry, history } = subject;
  if (!entry.type.endsWith('WebhookConfiguration')) return;
  for (const webhook of getObjects(subject.object, 'webhooks')) {
    const servers = serversOf(subject, webhook);
    const [first] = servers;
    if (first === undefined || webhook['failurePolicy'] === 'Ignore') continue;
    const name = getString(webhook, 'name');
    const hasMatchConditions = getObjects(webhook, 'matchConditions').length > 0;
    const cause = { type: 'webhook', hasMatchConditions } as const;
    if (servers.every((pod) => intercepts(subject, webhook, pod))) {
      const message = `webhook ${name} must admit its own Pods, so none can start while none is ready`;
      const advice = '; exclude them with a namespaceSelector or an objectSelector';
      yield { rule: 'webhook-blocks-own-pods', message, advice, cause };
    }

    const startMs = (history.rootOf(first) ?? first).createdAtMs;
    const reads = history.requests
      .filter(({ startedAtMs, error }) => startedAtMs > startMs && error === undefined)
      .filter((request) => servers.some((server) => readsServer(subject, server, request)));
    // A watch is a wait. A get or a list may be one, and so may a hook's Job, for which Helm waits.
    const readyMs = Math.min(
      reads.find(({ verb }) => verb === 'watch')?.endedAtMs ?? Infinity,
      waitTimesMs.find((atMs) => atMs > startMs) ?? Infinity,
    );
    const hook = history.list('Job').find((job) => job.isHook && job.createdAtMs > startMs);
    const findPossibleWait = (atMs: number): string | undefined => {
      if (reads.some(({ endedAtMs }) => endedAtMs < atMs)) return 'the earlier read of its status';
      return hook && hook.createdAtMs < atMs ? `the hook ${labelOf(hook.object)}` : undefined;
    };
    for (const other of history.entries) {
      const { isUserCreated, createdAtMs } = other;
      const isEarly = createdAtMs > entry.createdAtMs && createdAtMs < readyMs;
      if (!isUserCreated || !isEarly || !intercepts(subject, webhook, other)) continue;
      yield {
        rule: 'webhook-not-ready',
        object: nameOf(other),
        target: nameOf(entry),
        message: `it was created before webhook ${name} had a ready Pod`,
        advice:
          ', so a real cluster rejects it; wait for the webhook first, or create it in a later step',
        cause: { ...cause, possibleWait: findPossibleWait(createdAtMs) },
      };
    }
  }
}
