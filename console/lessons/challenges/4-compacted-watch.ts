import { watchAndCompaction } from '../6-watch-and-compaction.ts';
import { configMap, type Challenge } from './challenge.ts';

const namespace = 'menu';
const watcher = configMap('watcher');
const collection = `/api/v1/namespaces/${namespace}/configmaps`;

export const compactedWatch: Challenge = {
  title: 'Bring a watcher up to date',
  focus: 'store',
  lessons: [watchAndCompaction],
  introduction: `A watcher tracks the dishes, which are the ConfigMaps in the namespace \`menu\` whose names start with \`dish-\`. It went offline, and you take its place. The ConfigMap \`watcher\`, in the namespace \`default\`, has the \`dishes\` that it knew, and the \`url\` at which it would resume with \`kubectl get --raw\`. The flag \`-n menu\` selects the namespace.`,
  goal: 'Set `dishes` to the current names, separated by spaces, and open a watch on all ConfigMaps in `menu` that does not fail.',
  setup: [
    { type: 'create', object: { plural: 'namespaces', name: namespace } },
    { type: 'create', object: configMap('dish-rice', namespace) },
    { type: 'create', object: configMap('dish-soup', namespace) },
    {
      type: 'create',
      object: watcher,
      data: {
        dishes: 'dish-rice dish-soup',
        url: `${collection}?watch=1&resourceVersion=$revision&timeoutSeconds=2`,
      },
    },
    { type: 'delete', object: configMap('dish-soup', namespace) },
    { type: 'create', object: configMap('dish-pie', namespace) },
    { type: 'control', command: { type: 'compact', revision: 0 } },
  ],
  requirements: [
    {
      text: '`dishes` names exactly the dishes that exist now.',
      failure: '`dishes` does not name exactly the dishes that exist now.',
      type: 'object',
      object: watcher,
      fields: { 'data.dishes': ['dish-pie', 'dish-rice'] },
    },
    {
      text: 'A watch on all ConfigMaps in `menu` was opened, and did not fail.',
      failure: 'No watch on all ConfigMaps in `menu` has succeeded.',
      type: 'watched',
      plural: 'configmaps',
      namespace,
    },
  ],
  hints: [
    'Read `kubectl get configmap watcher -o yaml`, and try its URL, in quotes. No watch can report the missed changes any more.',
    'List the ConfigMaps with `-n menu`, and replace the whole value of `dishes`. Then watch from the list’s resourceVersion, as `kubectl get --watch` does.',
  ],
  solution: [
    'kubectl get configmaps -n menu --watch --request-timeout=2s',
    `kubectl patch configmap watcher -p '{"data":{"dishes":"dish-pie dish-rice"}}'`,
  ],
  recap:
    'After 410 Gone, a client lists again, replaces its cache, and watches from the list’s resourceVersion. Only the list reveals what was deleted meanwhile, and a watch that starts later than the list can miss another deletion.',
  cleanup: 'kubectl delete configmap/watcher namespace/menu',
};
