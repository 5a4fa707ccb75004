// The RuntimeClass plugin. Requires a Pod's RuntimeClass to exist, and applies its overhead, node
// selector and tolerations to the Pod (KEP-585, KEP-688).
import { child, children } from '../../kinds/validation/field-accessors.js';
import { forbidden } from '../../apimachinery/api-error.js';
import { equalJson, ownValue } from '../../apimachinery/json/json.js';
import type { JsonObject } from '../../apimachinery/kube-object.js';
import { unchanged } from '../../storage/preconditions.js';
import { shownName, type AdmissionPlugin, type AdmissionRequest } from '../chain.js';
import type { Lookup } from '../listers.js';
import { reachReader, withoutCovered } from './optional/toleration-superset.js';

const runtimeClasses = { group: 'node.k8s.io', version: 'v1', plural: 'runtimeclasses' };

export function runtimeClass(look: Lookup): AdmissionPlugin {
  return {
    name: 'RuntimeClass',
    mutate: (request) => {
      const spec = specOfNewPod(request);
      if (spec === undefined) return undefined;
      const name = spec['runtimeClassName'];
      if (typeof name !== 'string' || name === '') {
        if (spec['overhead'] !== undefined) refuse(request, unasked);
        return undefined;
      }
      return follow(request, spec, name, look);
    },
  };
}

const mismatch = "Pod's Overhead doesn't match RuntimeClass's defined Overhead";
const unasked = 'Pod Overhead set without corresponding RuntimeClass defined Overhead';

function specOfNewPod({ operation, resource, subresource, object }: AdmissionRequest) {
  const isPod = resource.group === '' && resource.plural === 'pods';
  if (!isPod || operation !== 'CREATE' || subresource !== undefined) return undefined;
  return child(object, 'spec');
}

async function follow(
  request: AdmissionRequest,
  spec: JsonObject,
  name: string,
  look: Lookup,
): Promise<void> {
  const entry = await look(runtimeClasses, name);
  if (entry === undefined) refuse(request, `RuntimeClass ${JSON.stringify(name)} not found`);
  request.guards.push(unchanged(entry));
  const found = entry.parse();
  takeOverhead(request, spec, child(found, 'overhead'));
  const scheduling = child(found, 'scheduling');
  takeNodeSelector(request, spec, child(scheduling, 'nodeSelector') ?? {});
  const prescribed = children(scheduling, 'tolerations');
  if (prescribed.length > 0) takeTolerations(spec, prescribed);
}

function takeOverhead(
  request: AdmissionRequest,
  spec: JsonObject,
  overhead: JsonObject | undefined,
): void {
  const asked = spec['overhead'];
  if (overhead === undefined) {
    if (asked !== undefined) refuse(request, unasked);
    return;
  }
  const fixed = overhead['podFixed'];
  if (asked !== undefined && !equalJson(asked, fixed ?? null)) refuse(request, mismatch);
  if (fixed !== undefined) spec['overhead'] = fixed;
}

function takeNodeSelector(
  request: AdmissionRequest,
  spec: JsonObject,
  prescribed: JsonObject,
): void {
  const asked = child(spec, 'nodeSelector') ?? {};
  for (const [key, value] of Object.entries(prescribed)) {
    const own = ownValue(asked, key);
    if (own === undefined || own === value) continue;
    const [ours, theirs] = [value, own].map((text) => (typeof text === 'string' ? text : ''));
    throw forbidden(
      request.resource,
      shownName(request),
      `conflict: runtimeClass.scheduling.nodeSelector[${key}] = ${ours}; pod.spec.nodeSelector[${key}] = ${theirs}`,
    );
  }
  if (Object.keys(prescribed).length > 0) spec['nodeSelector'] = { ...asked, ...prescribed };
}

/** Bounds the work, because tolerations are compared pairwise. */
const comparedMax = 250;

/** Merges the tolerations. Redundant ones are dropped only if there are at most `maxCompared`. */
function takeTolerations(spec: JsonObject, prescribed: readonly JsonObject[]): void {
  const all = [...children(spec, 'tolerations'), ...prescribed];
  const merged =
    all.length > comparedMax
      ? all
      : withoutCovered(all.map(reachReader())).map(({ toleration }) => toleration);
  spec['tolerations'] = [...merged];
}

function refuse(request: AdmissionRequest, why: string): never {
  throw forbidden(request.resource, shownName(request), `pod rejected: ${why}`);
}
