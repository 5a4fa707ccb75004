// The gate's sample of the table. all.full.test.ts runs every row.
import { etcdOperations, kubernetesOperations } from './operations.ts';
import { setUpServer } from './set-up.ts';
import { describeAbandonedWork } from './suite.ts';

const all = { ...kubernetesOperations, ...etcdOperations };
const names = [
  'upload of a create',
  'get that is sent in one write',
  'watch queued in APF',
  'exec, with a backend that is silent',
  'upload of a Put',
  'idle Watch',
  'Snapshot',
];

describeAbandonedWork(
  'a server',
  setUpServer,
  Object.fromEntries(names.map((name) => [name, all[name]])),
);
