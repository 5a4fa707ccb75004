// Maintains the default FlowSchemas and PriorityLevelConfigurations as kube-apiserver does, at
// startup and every minute. Deleted objects are recreated, and obsolete defaults are deleted. The
// two mandatory objects of each kind are always reset; the suggested ones are reset unless their
// autoupdate annotation is false.
import { seed } from '../../bootstrap/seed.js';
import {
  autoUpdateAnnotation,
  bootstrapFlowControlObjects,
  mandatoryNames,
  expectedBootstrapSpec,
} from '../../kinds/flowcontrol/bootstrap-config.js';
import { getObject, getStringMap } from '../../kinds/validation/field-accessors.js';
import type { Resource } from '../../kinds/resource.js';
import { equalJson } from '../../apimachinery/json/json.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { formatTime } from '../../apimachinery/time.js';
import { cacheOf, type RestDeps } from '../../rest/rest-deps.js';
import { sleep } from '../../../runtime/clock.js';
import type { ControllerContext } from '../framework/types.js';
import { loopbackClient, objectRef, ignoreNotFoundOrConflict } from '../framework/client.js';
import { WorkQueue } from '../framework/work-queue.js';
import { yieldBeforeItem } from '../../../runtime/scheduler/yield.js';

export const flowControlGroup = 'flowcontrol.apiserver.k8s.io';
const manager = 'api-priority-and-fairness-config-producer-v1';
const intervalMs = 60_000;

/** Runs until aborted. Startup does not wait for it, because bootstrap writes the defaults. */
export async function ensureDefaultFlowControl(context: ControllerContext): Promise<void> {
  const queue = new WorkQueue(() => reconcileAll(context.deps), context, 1);
  while (!context.signal.aborted) {
    queue.add('all', undefined);
    await sleep(context.clock, intervalMs, context.signal);
  }
}

async function reconcileAll(deps: RestDeps): Promise<void> {
  const all = bootstrapFlowControlObjects(formatTime(deps.clock.now()));
  for (const plural of ['prioritylevelconfigurations', 'flowschemas']) {
    const resource = deps.resources.find(flowControlGroup, 'v1', plural);
    if (resource === undefined) continue;
    const cache = cacheOf(deps, resource);
    await cache.ready({ type: 'fresh' });
    const desired = new Map(
      all
        .filter(({ kind }) => kind === resource.kind)
        .map((object) => [object.metadata.name ?? '', object]),
    );
    for (const entry of cache.all()) {
      await yieldBeforeItem(entry.sizeBytes);
      await reconcile(deps, resource, entry.read(), desired.get(entry.name));
      desired.delete(entry.name);
    }
    if (desired.size > 0) await seed(deps, [...desired.values()]);
  }
}

async function reconcile(
  deps: RestDeps,
  resource: Resource,
  found: KubeObject,
  desired: KubeObject | undefined,
): Promise<void> {
  const client = loopbackClient(deps, manager);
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
