// The Priority plugin. Sets a Pod's priority from its PriorityClass or from the global default, and
// ensures that at most one PriorityClass is the global default.
import { andThen } from '../../../runtime/concurrency/maybe-promise.ts';
import {
  getObject,
  copyField,
  getOrCreateObject,
  getBool,
  getInt,
  isSet,
  getOptionalInt,
  getOptionalString,
  getString,
} from '../../apimachinery/field-accessors.ts';
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.ts';
import { requireInput } from '../inputs.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../chain.ts';
import {
  memoizeByEntry,
  type ListerSnapshot,
  type EntryGetter,
  type EntryLister,
} from '../listers.ts';
import { matchObject, admissionForbidden } from '../plugin-helpers.ts';

const priorityClasses = { group: 'scheduling.k8s.io', version: 'v1', plural: 'priorityclasses' };

interface PriorityClass {
  readonly name: string;
  readonly value: number;
  readonly preemptionPolicy: string;
  readonly isDefault: boolean;
}

const readClass = memoizeByEntry((object): PriorityClass => ({
  name: getString(object, 'metadata', 'name'),
  value: getInt(object, 'value'),
  preemptionPolicy: getString(object, 'preemptionPolicy') || 'PreemptLowerPriority',
  isDefault: getBool(object, 'globalDefault'),
}));

const noPriorityClass: Omit<PriorityClass, 'isDefault'> = {
  name: '',
  value: 0,
  preemptionPolicy: 'PreemptLowerPriority',
};

export function priority(getEntry: EntryGetter, listObjects: EntryLister): AdmissionPlugin {
  return {
    name: 'Priority',
    resources: ['pods', 'priorityclasses.scheduling.k8s.io'],
    mutate: (request) => {
      preserveOnUpdate(request);
      const pod = matchObject(request, '', 'pods');
      if (pod === undefined) return undefined;
      const spec = getOrCreateObject(pod, 'spec');
      const name = getString(spec, 'priorityClassName');
      if (name !== '') return applyNamedClass(request, spec, name, getEntry);
      return andThen(listObjects(priorityClasses), (snapshot) => {
        applyDefaultClass(request, spec, snapshot);
      });
    },
    validate: (request) => {
      const { group, plural } = priorityClasses;
      const priorityClass = matchObject(request, group, plural, ['CREATE', 'UPDATE']);
      return priorityClass !== undefined && getBool(priorityClass, 'globalDefault')
        ? requireSingleDefault(request, priorityClass, listObjects)
        : undefined;
    },
  };
}

/**
 * Preserves priority and preemptionPolicy on update, because a resubmitted manifest has neither.
 */
function preserveOnUpdate(request: AdmissionRequest): void {
  const pod = matchObject(request, '', 'pods', ['UPDATE']);
  if (pod === undefined) return;
  const [spec, old] = [getOrCreateObject(pod, 'spec'), getObject(request.oldObject, 'spec') ?? {}];
  for (const field of ['priority', 'preemptionPolicy'])
    if (!isSet(spec, field)) copyField(spec, old, field);
}

async function applyNamedClass(
  request: AdmissionRequest,
  spec: JsonObject,
  name: string,
  getEntry: EntryGetter,
): Promise<void> {
  const entry = await getEntry(priorityClasses, name);
  if (entry === undefined)
    throw admissionForbidden(request, `no PriorityClass with name ${name} was found`);
  request.preconditions.push(requireInput(entry));
  applyPriority(request, spec, readClass(entry));
}

/** Applies the global default. If an earlier race has left several, the lowest value wins. */
function applyDefaultClass(
  request: AdmissionRequest,
  spec: JsonObject,
  { entries }: ListerSnapshot,
): void {
  const [lowest = noPriorityClass] = entries
    .map(readClass)
    .filter(({ isDefault }) => isDefault)
    .sort((a, b) => a.value - b.value);
  if (lowest.name !== '') spec['priorityClassName'] = lowest.name;
  applyPriority(request, spec, lowest);
}

function applyPriority(
  request: AdmissionRequest,
  spec: JsonObject,
  { value, preemptionPolicy }: Omit<PriorityClass, 'isDefault'>,
): void {
  const specified = getOptionalInt(spec, 'priority');
  const computedMessage =
    'must not be provided in pod spec; priority admission controller computed';
  const sourceMessage = 'from the given PriorityClass name';
  if (specified !== undefined && specified !== value)
    throw admissionForbidden(
      request,
      `the integer value of priority (${specified}) ${computedMessage} ${value} ${sourceMessage}`,
    );
  spec['priority'] = value;
  const policy = getOptionalString(spec, 'preemptionPolicy');
  if (policy !== undefined && policy !== preemptionPolicy)
    throw admissionForbidden(
      request,
      `the string value of PreemptionPolicy (${policy}) ${computedMessage} ${preemptionPolicy} ${sourceMessage}`,
    );
  spec['preemptionPolicy'] = preemptionPolicy;
}

async function requireSingleDefault(
  request: AdmissionRequest,
  { metadata }: KubeObject,
  listObjects: EntryLister,
): Promise<void> {
  const { entries, unchanged: condition } = await listObjects(priorityClasses);
  const other = entries
    .map(readClass)
    .find(({ name, isDefault }) => isDefault && name !== metadata.name);
  if (other !== undefined)
    throw admissionForbidden(
      request,
      `PriorityClass ${other.name} is already marked as default. Only one default can exist`,
    );
  // Prevents two concurrent writes from both creating a global default.
  request.preconditions.push(requireInput(condition));
}
