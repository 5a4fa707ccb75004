// Maintains the default FlowSchemas and PriorityLevelConfigurations as kube-apiserver does, at
// startup and every minute. Deleted objects are recreated, and obsolete defaults are deleted. The
// two mandatory objects of each kind are always reset; the suggested ones are reset unless their
// autoupdate annotation is false.
import {
  autoUpdateAnnotation,
  bootstrapFlowControlObjects,
  mandatoryNames,
  expectedBootstrapSpec,
} from '../../apiserver/kinds/flowcontrol/bootstrap-config.ts';
import { getObject, getStringMap } from '../../apiserver/apimachinery/field-accessors.ts';
import type { Resource } from '../../apiserver/kinds/resource.ts';
import { equalJson } from '../../apiserver/apimachinery/json/json.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { formatTime } from '../../apiserver/apimachinery/time.ts';
import { sleep } from '../../runtime/time/clock.ts';
import type { ControllerContext } from '../framework/types.ts';
import { loopbackClient, objectRef, ignoreNotFoundOrConflict } from '../framework/client.ts';
import { WorkQueue } from '../../runtime/concurrency/work-queue.ts';
import { yieldBeforeItem } from '../../runtime/scheduler/yield.ts';
import type { ControllerApi } from '../framework/controller-api.ts';
import { resourceFor } from '../framework/listed-kinds.ts';

const manager = 'api-priority-and-fairness-config-producer-v1';
const intervalMs = 60_000;

/** Runs until aborted. Startup does not wait for it, because bootstrap writes the defaults. */
export async function ensureDefaultFlowControl(context: ControllerContext): Promise<void> {
  const queue = new WorkQueue(() => reconcileAll(context.api), context, 1);
  while (!context.signal.aborted) {
    queue.add('all', undefined);
    await sleep(context.clock, intervalMs, context.signal);
  }
}

async function reconcileAll(api: ControllerApi): Promise<void> {
  const defaults = bootstrapFlowControlObjects(formatTime(api.clock.now()));
  for (const kind of ['PriorityLevelConfiguration', 'FlowSchema'] as const) {
    const resource = resourceFor(api, kind);
    const desired = new Map(
      defaults
        .filter((object) => object.kind === kind)
        .map((object) => [object.metadata.name ?? '', object]),
    );
    for (const entry of await api.lister(resource).list()) {
      await yieldBeforeItem(entry.sizeBytes);
      await reconcile(api, resource, entry.read(), desired.get(entry.name));
      desired.delete(entry.name);
    }
    if (desired.size > 0) await api.storage.seedMissing([...desired.values()]);
  }
}

async function reconcile(
  api: ControllerApi,
  resource: Resource,
  found: KubeObject,
  desired: KubeObject | undefined,
): Promise<void> {
  const client = loopbackClient(api, manager);
  const { name = '', uid = '', resourceVersion } = found.metadata;
  const annotatedAutoUpdate = parseAutoUpdate(found);
  if (desired === undefined) {
    if (annotatedAutoUpdate !== true) return;
    const preconditions = { uid, resourceVersion };
    await ignoreNotFoundOrConflict(
      client.delete(objectRef(resource, undefined, name), { preconditions }),
    );
    return;
  }
  // Without the annotation, an object is auto-updated only if its spec has never been changed.
  const shouldAutoUpdate =
    mandatoryNames.has(name) || (annotatedAutoUpdate ?? found.metadata.generation === 1);
  const spec = shouldAutoUpdate ? expectedBootstrapSpec(desired, found) : getObject(found, 'spec');
  if (annotatedAutoUpdate === shouldAutoUpdate && equalJson(spec, getObject(found, 'spec'))) return;
  const updated = structuredClone(found);
  if (spec !== undefined) updated['spec'] = spec;
  updated.metadata.annotations = {
    ...found.metadata.annotations,
    [autoUpdateAnnotation]: String(shouldAutoUpdate),
  };
  await ignoreNotFoundOrConflict(client.update(updated));
}

/** Parses the autoupdate annotation. Returns undefined if it is missing or invalid. */
function parseAutoUpdate(object: KubeObject): boolean | undefined {
  const value = getStringMap(object, 'metadata', 'annotations')[autoUpdateAnnotation] ?? '';
  // The values that Go's strconv.ParseBool accepts.
  if (/^(?:1|t|T|true|TRUE|True)$/.test(value)) return true;
  return /^(?:0|f|F|false|FALSE|False)$/.test(value) ? false : undefined;
}
