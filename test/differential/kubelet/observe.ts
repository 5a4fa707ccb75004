// Runs one scenario, and reduces the Pod's statuses and Events to what two kubelets can agree on.
import { changeAfterSeconds } from './scenarios.ts';

/** For example, `Running, not ready: Completed:0 CrashLoopBackOff*2`. */
function summarize({ phase, conditions = [], ...status }) {
  const isReady = conditions.some(({ type, status }) => type === 'Ready' && status === 'True');
  const containers = ['initContainerStatuses', 'containerStatuses', 'ephemeralContainerStatuses']
    .flatMap((list) => status[list] ?? [])
    .map(({ state: { waiting, terminated }, restartCount }) => {
      const exit = terminated && `${terminated.reason}:${terminated.exitCode}`;
      return (waiting?.reason ?? exit ?? 'running') + (restartCount > 0 ? `*${restartCount}` : '');
    });
  return `${phase}, ${isReady ? 'ready' : 'not ready'}: ${containers.join(' ')}`;
}

/** Masks the values that differ between runs, and sorts keys. An empty value stays empty. */
function normalize(value, uid) {
  const json = JSON.stringify(value, (key, item) => {
    if (item === null) return undefined;
    if (typeof item === 'object' && !Array.isArray(item))
      return Object.fromEntries(Object.entries(item).sort(([a], [b]) => (a < b ? -1 : 1)));
    const varies = /^(ip|.*(IP|ID|Time|At))$/.test(key) && item !== '' && !/^1970-/.test(item);
    return varies ? '*' : item;
  });
  const masked = json
    .replaceAll(uid, 'UID')
    .replaceAll(/(kube-api-access)-\w{5}/g, '$1')
    .replaceAll(/(start exec \\"|task\/k8s\.io\/)\w+/g, '$1*');
  return JSON.parse(masked);
}

/** `time` has `now()` in seconds and `sleep(seconds)`. */
export async function observe(client, { pod, change, seconds, until }, time) {
  const { metadata } = await client.create(pod);
  const startedAt = time.now();
  const fieldSelector = `metadata.name=${metadata.name}`;
  const steps = [];
  let last;
  const hasEnded = () => until !== undefined && steps.at(-1)?.[1].includes(until);
  const stop = new AbortController();
  const watching = (async () => {
    const options = {
      fieldSelector,
      resourceVersion: metadata.resourceVersion,
      signal: stop.signal,
    };
    for await (const { object } of client.watch({ apiVersion: 'v1', kind: 'Pod' }, options)) {
      last = object.status;
      const summary = summarize(last);
      if (summary !== steps.at(-1)?.[1]) steps.push([Math.round(time.now() - startedAt), summary]);
      if (hasEnded()) return;
    }
  })().catch((error) => {
    if (!stop.signal.aborted) throw error;
  });
  await time.sleep(changeAfterSeconds);
  await change?.(client, pod);
  for (let at = changeAfterSeconds; at < seconds && !hasEnded(); at++) await time.sleep(1);
  stop.abort();
  await watching;
  const { items } = await client.list(
    { apiVersion: 'v1', kind: 'Event' },
    { fieldSelector: `involvedObject.uid=${metadata.uid}` },
  );
  const events = items.map(
    ({ type, reason, message, involvedObject: { fieldPath = 'Pod' } }) =>
      `${fieldPath} ${type} ${reason}: ${message}`,
  );
  const { uid } = metadata;
  return { steps, status: normalize(last, uid), events: [...new Set(normalize(events, uid))] };
}
