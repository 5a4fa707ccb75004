// Maintains the Dangling condition of each FlowSchema. A FlowSchema whose
// PriorityLevelConfiguration does not exist matches no requests.
import { dangling } from '../../kinds/flowcontrol/bootstrap-config.js';
import { setCondition } from '../../crd/conditions.js';
import { text } from '../../kinds/validation/field-accessors.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { formatTime } from '../../apimachinery/time.js';
import { cacheOf } from '../../rest/rest-deps.js';
import { inform } from '../../storage/informer.js';
import type { ControllerContext } from '../framework/types.js';
import { ownClient, refOf, unlessGone } from '../framework/client.js';
import { WorkQueue } from '../framework/work-queue.js';
import { flowControlGroup } from './default-config-ensurer.js';

const manager = 'api-priority-and-fairness-config-consumer-v1';

export function tellOfLevels(context: ControllerContext): void {
  const { rest, clock } = context;
  const schemas = rest.catalog.find(flowControlGroup, 'v1', 'flowschemas');
  const levels = rest.catalog.find(flowControlGroup, 'v1', 'prioritylevelconfigurations');
  if (schemas === undefined || levels === undefined) return;
  const client = ownClient(rest, manager);
  const judge = async (name: string): Promise<void> => {
    const schema = (await cacheOf(rest, schemas).get(name, { type: 'fresh' }))?.read();
    if (schema === undefined) return;
    const level = levelOf(schema);
    const exists = (await cacheOf(rest, levels).get(level, { type: 'fresh' })) !== undefined;
    const now = formatTime(clock.now());
    const tell = (object: KubeObject): boolean =>
      levelOf(object) === level && setCondition(object, now, dangling(level, exists));
    if (!tell(structuredClone(schema))) return;
    const ref = refOf(schemas, undefined, name);
    await unlessGone(client.change(ref, tell, { subresource: 'status' }));
  };
  const queue = new WorkQueue(judge, context, 1);
  /** Maps each FlowSchema's name to the name of its priority level. */
  const leadsTo = new Map<string, string>();
  inform({
    ...context,
    cache: () => cacheOf(rest, schemas),
    tell: ({ path, after }) => {
      if (after === undefined) {
        leadsTo.delete(path);
        return;
      }
      leadsTo.set(path, levelOf(after.read()));
      queue.add(path, path);
    },
  });
  inform({
    ...context,
    cache: () => cacheOf(rest, levels),
    tell: ({ path, before, after }) => {
      if (before !== undefined && after !== undefined) return;
      for (const [name, level] of leadsTo) if (level === path) queue.add(name, name);
    },
  });
}

const levelOf = (schema: KubeObject): string =>
  text(schema, 'spec', 'priorityLevelConfiguration', 'name');
