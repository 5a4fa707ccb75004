// A correct controller. When its first Job has ended, it starts a second, and keeps a ConfigMap while
// that one runs. After a restart, it first pauses for longer than the second Job takes.
import { setTimeout as sleep } from 'node:timers/promises';
import { call, namespace, parts, widgets } from '../client.js';
import { control, createChild } from './control.js';

if ((await call('GET', widgets)).items.length > 0) await sleep(14_000);

const jobs = `/apis/batch/v1/${namespace}/jobs`;

async function hasJobEnded(widget, name, seconds) {
  const containers = [{ name: 'main', image: 'busybox', command: ['sleep', seconds] }];
  const spec = { template: { spec: { restartPolicy: 'Never', containers } } };
  await createChild(widget, jobs, name, { spec });
  return (await call('GET', `${jobs}/${name}`)).status.succeeded === 1;
}

control(
  async (widget) => {
    if (!(await hasJobEnded(widget, 'first', '599'))) return;
    if (await hasJobEnded(widget, 'second', '12'))
      await call('DELETE', `${parts}/running`, {}, 404);
    else await createChild(widget, parts, 'running');
  },
  [jobs],
);
