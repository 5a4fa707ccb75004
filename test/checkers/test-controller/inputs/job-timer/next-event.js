// A controller that creates the ConfigMap "seen" once the Job "work" is running. After an error, it
// tries again only at the Job's next event, which is its end.
import { call, follow, namespace, parts } from '../client.js';

const jobs = new Map();
let handledState;

await follow(`/apis/batch/v1/${namespace}/jobs`, jobs, () => {
  const { ready, completionTime } = jobs.get('work')?.status ?? {};
  const state = completionTime ?? (ready === 1 ? 'running' : handledState);
  if (state === handledState) return;
  handledState = state;
  call('POST', parts, { metadata: { name: 'seen' } }, 409).catch(console.error);
});
