// A correct controller: the ConfigMap "running" exists exactly while the Job "work" is active.
// After an error, it backs off for longer than the Job takes.
import { setTimeout as sleep } from 'node:timers/promises';
import { call, follow, namespace, parts } from '../client.js';

const jobs = new Map();
let work = Promise.resolve();

async function reconcile() {
  if (jobs.get('work')?.status.active === 1)
    await call('POST', parts, { metadata: { name: 'running' } }, 409);
  else await call('DELETE', `${parts}/running`, {}, 404);
}

await follow(`/apis/batch/v1/${namespace}/jobs`, jobs, () => {
  work = work.then(reconcile).catch(() => sleep(18_000).then(reconcile));
});
