// The RuntimeClass plugin. Requires a Pod's RuntimeClass to exist, and applies its overhead, node
// selector and tolerations to the Pod (KEP-585, KEP-688).
import {
  getObject,
  getObjects,
  getOptionalString,
  getString,
} from '../../apimachinery/field-accessors.ts';
import { ownValue } from '../../apimachinery/json/json.ts';
import { stringOrEmpty, type JsonObject } from '../../apimachinery/kube-object.ts';
import { parseQuantity } from '../../apimachinery/quantity.ts';
import { requireInput } from '../inputs.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../chain.ts';
import type { EntryGetter } from '../listers.ts';
import type { OfflinePlugin } from '../offline-plugin.ts';
import { matchObject, admissionForbidden } from '../plugin-helpers.ts';
import {
  createTolerationInterner,
  dropRedundantTolerations,
} from './optional/toleration-superset.ts';
import { isNonNil } from '../../schema/empty-collections.ts';

const runtimeClasses = { group: 'node.k8s.io', version: 'v1', plural: 'runtimeclasses' };

export function runtimeClass(getEntry: EntryGetter): AdmissionPlugin {
  return {
    name: 'RuntimeClass',
    resources: ['pods'],
    mutate: (request) => {
      const spec = getObject(matchObject(request, '', 'pods'), 'spec');
      if (spec === undefined) return undefined;
      const name = getOptionalString(spec, 'runtimeClassName');
      // Validation rejects an empty name.
      return name ? applyRuntimeClass(request, spec, name, getEntry) : undefined;
    },
    validate: (request) => {
      const spec = getObject(matchObject(request, '', 'pods'), 'spec') ?? {};
      const violation = findOverheadViolation(spec);
      if (violation !== undefined) deny(request, violation);
      const name = getString(spec, 'runtimeClassName');
      return name === '' ? undefined : validateOverhead(request, spec, name, getEntry);
    },
  };
}

export const offlineRuntimeClass: OfflinePlugin = {
  kind: 'Pod',
  stage: 'beforeValidation',
  field: 'spec.overhead',
  admit: (pod) => findOverheadViolation(getObject(pod, 'spec') ?? {}),
};

const overheadMismatch = "Pod's Overhead doesn't match RuntimeClass's defined Overhead";
const overheadWithoutClass = 'Pod Overhead set without corresponding RuntimeClass defined Overhead';

const findOverheadViolation = (spec: JsonObject): string | undefined =>
  getString(spec, 'runtimeClassName') === '' && isNonNil(spec, 'overhead')
    ? overheadWithoutClass
    : undefined;

async function readClass(
  request: AdmissionRequest,
  name: string,
  getEntry: EntryGetter,
): Promise<JsonObject> {
  const entry = await getEntry(runtimeClasses, name);
  if (entry === undefined) deny(request, `RuntimeClass ${JSON.stringify(name)} not found`);
  request.preconditions.push(requireInput(entry));
  return entry.parse();
}

/** A webhook may have changed the overhead or the class after this plugin has applied it. */
async function validateOverhead(
  request: AdmissionRequest,
  spec: JsonObject,
  name: string,
  getEntry: EntryGetter,
): Promise<void> {
  const overhead = getObject(await readClass(request, name, getEntry), 'overhead');
  if (overhead === undefined && isNonNil(spec, 'overhead')) deny(request, overheadWithoutClass);
  if (!hasOverhead(spec, overhead)) deny(request, overheadMismatch);
}

/** Compares the quantities by value, so that `1048576` equals `1Mi`. */
function hasOverhead(spec: JsonObject, overhead: JsonObject | undefined): boolean {
  const fromPod = getObject(spec, 'overhead') ?? {};
  const fixed = getObject(overhead, 'podFixed') ?? {};
  return Object.keys({ ...fromPod, ...fixed }).every(
    (name) =>
      parseQuantity(ownValue(fromPod, name))?.nano === parseQuantity(ownValue(fixed, name))?.nano,
  );
}

async function applyRuntimeClass(
  request: AdmissionRequest,
  spec: JsonObject,
  name: string,
  getEntry: EntryGetter,
): Promise<void> {
  const classObject = await readClass(request, name, getEntry);
  applyOverhead(request, spec, getObject(classObject, 'overhead'));
  const scheduling = getObject(classObject, 'scheduling');
  applyNodeSelector(request, spec, getObject(scheduling, 'nodeSelector') ?? {});
  const fromClass = getObjects(scheduling, 'tolerations');
  if (fromClass.length > 0) applyTolerations(spec, fromClass);
}

function applyOverhead(
  request: AdmissionRequest,
  spec: JsonObject,
  overhead: JsonObject | undefined,
): void {
  if (overhead === undefined) return;
  if (spec['overhead'] !== undefined && !hasOverhead(spec, overhead))
    deny(request, overheadMismatch);
  const fixed = overhead['podFixed'];
  if (fixed !== undefined) spec['overhead'] = fixed;
}

function applyNodeSelector(
  request: AdmissionRequest,
  spec: JsonObject,
  fromClass: JsonObject,
): void {
  const fromPod = getObject(spec, 'nodeSelector') ?? {};
  for (const [key, value] of Object.entries(fromClass)) {
    const podValue = ownValue(fromPod, key);
    if (podValue === undefined || podValue === value) continue;
    const [classText, podText] = [value, podValue].map((text) => stringOrEmpty(text));
    throw admissionForbidden(
      request,
      `conflict: runtimeClass.scheduling.nodeSelector[${key}] = ${classText}; pod.spec.nodeSelector[${key}] = ${podText}`,
    );
  }
  if (Object.keys(fromClass).length > 0) spec['nodeSelector'] = { ...fromPod, ...fromClass };
}

/** Bounds the work, because tolerations are compared pairwise. */
const maxCompared = 250;

/** Merges the tolerations. Redundant ones are dropped only if there are at most `maxCompared`. */
function applyTolerations(spec: JsonObject, fromClass: readonly JsonObject[]): void {
  const all = [...getObjects(spec, 'tolerations'), ...fromClass];
  const merged =
    all.length > maxCompared
      ? all
      : dropRedundantTolerations(all.map(createTolerationInterner())).map(
          ({ toleration }) => toleration,
        );
  spec['tolerations'] = [...merged];
}

function deny(request: AdmissionRequest, message: string): never {
  throw admissionForbidden(request, `pod rejected: ${message}`);
}
