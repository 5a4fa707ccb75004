// Invalidates auto-generated ServiceAccount token Secrets, from before Kubernetes 1.24, that have
// been unused for a year, and deletes them a year later. Manually created Secrets are kept.
// Equivalent to kube-controller-manager's legacy token cleaner.
import { isJsonObject } from '../../apimachinery/kube-object.js';
import { parseTime } from '../../apimachinery/time.js';
import { cacheOf } from '../../rest/rest-deps.js';
import type { StoredEntry } from '../../storage/cache/entry.js';
import { Slices } from '../../../runtime/scheduler/work-budget.js';
import { pause } from '../../../store/index.js';
import type { ControllerContext } from '../framework/types.js';
import { controllerClient, refOf, unlessGone } from '../framework/client.js';

export const oldTokenCleanerName = 'legacy-serviceaccount-token-cleaner-controller';

const dayMs = 24 * 3600 * 1000;
const unusedMs = 365 * dayMs;
const lastUsed = 'kubernetes.io/legacy-token-last-used';
const invalidSince = 'kubernetes.io/legacy-token-invalid-since';
const tracking = 'kube-system/kube-apiserver-legacy-service-account-token-tracking';

export function startOldTokenCleaner(context: ControllerContext): void {
  void lookDaily(context);
}

async function lookDaily(context: ControllerContext): Promise<void> {
  const { clock, signal, report } = context;
  while (!signal.aborted) {
    await clean(context).catch(report);
    await pause(clock, dayMs, signal);
  }
}

/** Formats a date as YYYY-MM-DD, the format of the labels, which sorts correctly as a string. */
const dayOf = (ms: number): string => new Date(ms).toISOString().slice(0, 10);
const isDay = (text = ''): boolean => /^\d{4}-\d\d-\d\d$/.test(text) && !isNaN(Date.parse(text));

async function clean({ rest, clock, signal }: ControllerContext): Promise<void> {
  const now = clock.now();
  const secrets = rest.catalog.find('', 'v1', 'secrets');
  const maps = rest.catalog.find('', 'v1', 'configmaps');
  if (secrets === undefined || maps === undefined) return;
  const since = await cacheOf(rest, maps).get(tracking, { type: 'any' });
  const data = since?.read()['data'];
  const day = isJsonObject(data) ? data['since'] : undefined;
  // Token use must have been tracked for a whole year before a token can be considered unused.
  if (typeof day !== 'string' || !isDay(day) || Date.parse(day) + dayMs + unusedMs > now) return;
  const cache = cacheOf(rest, secrets);
  await cache.ready({ type: 'any' });
  const client = controllerClient(rest, 'legacy-service-account-token-cleaner');
  const slices = new Slices();
  for (const entry of cache.all()) {
    await slices.step(entry.sizeBytes);
    if (signal.aborted) return;
    if (!isLongUnused(entry, now) || !(await isForgotten(rest, entry, slices))) continue;
    const { namespace, name = '', uid, resourceVersion } = entry.metadata;
    const ref = refOf(secrets, namespace, name);
    const invalid = entry.labels[invalidSince];
    if (!isDay(invalid)) {
      const labels = { [invalidSince]: dayOf(now) };
      await unlessGone(client.patch(ref, { metadata: { uid, labels } }));
    } else if (invalid !== undefined && invalid < dayOf(now - unusedMs))
      await unlessGone(client.delete(ref, { preconditions: { resourceVersion } }));
  }
}

function isLongUnused(entry: StoredEntry, now: number): boolean {
  if (entry.fields['type'] !== 'kubernetes.io/service-account-token') return false;
  const { creationTimestamp = '', deletionTimestamp } = entry.metadata;
  const used = entry.labels[lastUsed];
  const isOld = (parseTime(creationTimestamp) ?? now) < now - unusedMs;
  const isUnused = used === undefined || (isDay(used) && used < dayOf(now - unusedMs));
  return isOld && isUnused && deletionTimestamp === undefined;
}

/**
 * Returns true if the Secret is auto-generated, meaning that its ServiceAccount lists it, and no
 * Pod mentions it.
 */
async function isForgotten(
  rest: ControllerContext['rest'],
  secret: StoredEntry,
  slices: Slices,
): Promise<boolean> {
  const accounts = rest.catalog.find('', 'v1', 'serviceaccounts');
  const pods = rest.catalog.find('', 'v1', 'pods');
  if (accounts === undefined || pods === undefined) return false;
  const { namespace = '', name = '', annotations = {} } = secret.metadata;
  const owner = annotations['kubernetes.io/service-account.name'] ?? '';
  const account = await cacheOf(rest, accounts).get(`${namespace}/${owner}`, { type: 'any' });
  const uid = annotations['kubernetes.io/service-account.uid'] ?? '';
  if (account === undefined || (uid !== '' && uid !== account.metadata.uid)) return false;
  const listed = account.read()['secrets'];
  if (!Array.isArray(listed) || !listed.some((ref) => isJsonObject(ref) && ref['name'] === name))
    return false;
  const mention = Buffer.from(JSON.stringify(name));
  const ofPods = cacheOf(rest, pods);
  await ofPods.ready({ type: 'any' });
  for (const { bytes } of ofPods.all(namespace)) {
    await slices.step(bytes.length);
    if (Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).includes(mention)) return false;
  }
  return true;
}
