// Finds requests that a real cluster would reject because a webhook's server is not running yet.
// Simulated Pods are ready at once, so the order of the requests decides, and not their timing.
import {
  isAdmissionConfigResource,
  matchedResource,
  parseMatchCriteria,
} from '../../../apiserver/admission/matching.js';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import { labelSelectorFrom } from '../../../apiserver/apimachinery/selectors/label-selector.js';
import { selectorOf } from '../../../controllers/framework/reconcile/object-cache.js';
import {
  getObject,
  getObjects,
  getString,
} from '../../../apiserver/apimachinery/field-accessors.js';
import { nameOf, type Entry } from '../history.js';
import type { Problem } from '../rules.js';
import type { Subject } from './subject.js';

/** A command that pauses for this long is taken to have waited for the Pods. */
const minPauseMs = 5000;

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

export function* checkWebhooks(subject: Subject): Iterable<Problem> {
  const { entry, history } = subject;
  if (!entry.type.endsWith('WebhookConfiguration')) return;
  for (const webhook of getObjects(subject.object, 'webhooks')) {
    // Match conditions need the whole request, so such a webhook is assumed not to match.
    if (webhook['failurePolicy'] === 'Ignore' || getObjects(webhook, 'matchConditions').length > 0)
      continue;
    const servers = serversOf(subject, webhook);
    const [first] = servers;
    if (first === undefined) continue;
    const name = getString(webhook, 'name');
    if (servers.every((pod) => intercepts(subject, webhook, pod))) {
      const message =
        `webhook ${name} must admit its own Pods, so none can start while none is ready; ` +
        'exclude them with a namespaceSelector or an objectSelector';
      yield { rule: 'webhook-blocks-own-pods', message };
    }
    // The server counts as ready once the user has checked readiness, or has paused for long
    // enough.
    const startMs = (history.rootOf(first) ?? first).createdAtMs;
    const waitMs = history.waitTimesMs.find((atMs) => atMs > startMs) ?? Infinity;
    const readyMs = Math.min(waitMs, startMs + minPauseMs);
    for (const other of history.entries) {
      const { isUserCreated, createdAtMs } = other;
      const isEarly = createdAtMs > entry.createdAtMs && createdAtMs < readyMs;
      if (!isUserCreated || !isEarly || !intercepts(subject, webhook, other)) continue;
      const message =
        `it was created before webhook ${name} had a ready Pod, so a real cluster rejects it; ` +
        'wait for the webhook first, or create it in a later step';
      yield { rule: 'webhook-not-ready', object: nameOf(other), target: nameOf(entry), message };
    }
  }
}
