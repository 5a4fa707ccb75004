// Maintains the Dangling condition of each FlowSchema. A FlowSchema whose
// PriorityLevelConfiguration does not exist matches no requests.
import { danglingCondition } from '../../kinds/flowcontrol/bootstrap-config.js';
import { setCondition } from '../../crd/conditions.js';
import { getString } from '../../kinds/validation/field-accessors.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { formatTime } from '../../apimachinery/time.js';
import { cacheOf } from '../../rest/rest-deps.js';
import { startInformer } from '../../storage/informer.js';
import type { ControllerContext } from '../framework/types.js';
import { loopbackClient, objectRef, ignoreNotFoundOrConflict } from '../framework/client.js';
import { WorkQueue } from '../framework/work-queue.js';
import { flowControlGroup } from './default-config-ensurer.js';

const manager = 'api-priority-and-fairness-config-consumer-v1';

export function runFlowSchemaStatus(context: ControllerContext): void {
  const { deps, clock } = context;
  const schemas = deps.resources.find(flowControlGroup, 'v1', 'flowschemas');
  const levels = deps.resources.find(flowControlGroup, 'v1', 'prioritylevelconfigurations');
  if (schemas === undefined || levels === undefined) return;
  const client = loopbackClient(deps, manager);
  const reconcile = async (name: string): Promise<void> => {
    const schema = (await cacheOf(deps, schemas).get(name, { type: 'fresh' }))?.read();
    if (schema === undefined) return;
    const level = priorityLevelName(schema);
    const exists = (await cacheOf(deps, levels).get(level, { type: 'fresh' })) !== undefined;
    const now = formatTime(clock.now());
    const updateCondition = (object: KubeObject): boolean =>
      priorityLevelName(object) === level &&
      setCondition(object, now, danglingCondition(level, exists));
    if (!updateCondition(structuredClone(schema))) return;
    const ref = objectRef(schemas, undefined, name);
    await ignoreNotFoundOrConflict(client.change(ref, updateCondition, { subresource: 'status' }));
  };
  const queue = new WorkQueue(reconcile, context, 1);
  /** Maps each FlowSchema's name to the name of its priority level. */
  const levelBySchema = new Map<string, string>();
  startInformer({
    ...context,
    cache: () => cacheOf(deps, schemas),
    onChange: ({ path, after }) => {
      if (after === undefined) {
        levelBySchema.delete(path);
        return;
      }
      levelBySchema.set(path, priorityLevelName(after.read()));
      queue.add(path, path);
    },
  });
  startInformer({
    ...context,
    cache: () => cacheOf(deps, levels),
    onChange: ({ path, before, after }) => {
      if (before !== undefined && after !== undefined) return;
      for (const [name, level] of levelBySchema) if (level === path) queue.add(name, name);
    },
  });
}

const priorityLevelName = (schema: KubeObject): string =>
  getString(schema, 'spec', 'priorityLevelConfiguration', 'name');
