// Maintains the default FlowSchemas and PriorityLevelConfigurations as kube-apiserver does, at
// startup and every minute. Deleted objects are recreated, and obsolete defaults are deleted. The
// two mandatory objects of each kind are always reset; the suggested ones are reset unless their
// autoupdate annotation is false.
import { seed } from '../../bootstrap/seed.js';
import {
  autoUpdate,
  defaultFlowControl,
  mandatory,
  standingSpec,
} from '../../kinds/flowcontrol/bootstrap-config.js';
import { child, textMap } from '../../kinds/validation/field-accessors.js';
import type { Resource } from '../../kinds/resource.js';
import { equalJson } from '../../apimachinery/json/json.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { formatTime } from '../../apimachinery/time.js';
import { cacheOf, type RestDeps } from '../../rest/rest-deps.js';
import { pause } from '../../../store/index.js';
import type { ControllerContext } from '../framework/types.js';
import { ownClient, refOf, unlessGone } from '../framework/client.js';
import { WorkQueue } from '../framework/work-queue.js';

export const flowControlGroup = 'flowcontrol.apiserver.k8s.io';
const manager = 'api-priority-and-fairness-config-producer-v1';
const everyMs = 60_000;

/** Runs until aborted. Startup does not wait for it, because bootstrap writes the defaults. */
export async function keepStandingFlowControl(context: ControllerContext): Promise<void> {
  const queue = new WorkQueue(() => restoreAll(context.rest), context, 1);
  while (!context.signal.aborted) {
    queue.add('all', undefined);
    await pause(context.clock, everyMs, context.signal);
  }
}

async function restoreAll(rest: RestDeps): Promise<void> {
  const all = defaultFlowControl(formatTime(rest.clock.now()));
  for (const plural of ['prioritylevelconfigurations', 'flowschemas']) {
    const resource = rest.catalog.find(flowControlGroup, 'v1', plural);
    if (resource === undefined) continue;
    const cache = cacheOf(rest, resource);
    await cache.ready({ type: 'fresh' });
    const wanted = new Map(
      all
        .filter(({ kind }) => kind === resource.kind)
        .map((object) => [object.metadata.name ?? '', object]),
    );
    for (const entry of cache.all()) {
      await cache.slices.step(entry.sizeBytes);
      await restore(rest, resource, entry.read(), wanted.get(entry.name));
      wanted.delete(entry.name);
    }
    if (wanted.size > 0) await seed(rest, [...wanted.values()]);
  }
}

async function restore(
  rest: RestDeps,
  resource: Resource,
  found: KubeObject,
  wanted: KubeObject | undefined,
): Promise<void> {
  const client = ownClient(rest, manager);
  const { name = '', uid = '', resourceVersion } = found.metadata;
  const saysFollow = followsServer(found);
  if (wanted === undefined) {
    if (saysFollow !== true) return;
    const preconditions = { uid, resourceVersion };
    await unlessGone(client.delete(refOf(resource, undefined, name), { preconditions }));
    return;
  }
  // Without the annotation, an object is auto-updated only if its spec has never been changed.
  const follows = mandatory.has(name) || (saysFollow ?? found.metadata.generation === 1);
  const spec = follows ? standingSpec(wanted, found) : child(found, 'spec');
  if (saysFollow === follows && equalJson(spec, child(found, 'spec'))) return;
  const whole = structuredClone(found);
  if (spec !== undefined) whole['spec'] = spec;
  whole.metadata.annotations = { ...found.metadata.annotations, [autoUpdate]: String(follows) };
  await unlessGone(client.update(whole));
}

/** Parses the autoupdate annotation. Returns undefined if it is missing or invalid. */
function followsServer(object: KubeObject): boolean | undefined {
  const value = textMap(object, 'metadata', 'annotations')[autoUpdate] ?? '';
  // The values that Go's strconv.ParseBool accepts.
  if (/^(?:1|t|T|true|TRUE|True)$/.test(value)) return true;
  return /^(?:0|f|F|false|FALSE|False)$/.test(value) ? false : undefined;
}
