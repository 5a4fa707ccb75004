// A correct controller, which keeps a ConfigMap while its Job runs. If it starts with an existing
// Widget, it first computes for longer than the Job takes, as a JVM on a busy machine can.
import { call, namespace, parts, widgets } from '../client.js';
import { control, createChild } from './control.js';

if ((await call('GET', widgets)).items.length > 0)
  for (const endMs = performance.now() + 12_000; performance.now() < endMs;);

const jobs = `/apis/batch/v1/${namespace}/jobs`;
const containers = [{ name: 'main', image: 'busybox', command: ['sleep', '10'] }];
const spec = { template: { spec: { restartPolicy: 'Never', containers } } };

control(
  async (widget) => {
    await createChild(widget, jobs, 'work', { spec });
    const { status } = await call('GET', `${jobs}/work`);
    if (status.succeeded) await call('DELETE', `${parts}/running`, {}, 404);
    else await createChild(widget, parts, 'running');
  },
  [jobs],
);
