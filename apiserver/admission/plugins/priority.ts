// The Priority plugin. Sets a Pod's priority from its PriorityClass or from the global default, and
// ensures that at most one PriorityClass is the global default.
import { forbidden } from '../../apimachinery/api-error.js';
import {
  child,
  copyField,
  ensure,
  flag,
  integer,
  isSet,
  optionalInteger,
  optionalText,
  text,
} from '../../kinds/validation/field-accessors.js';
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.js';
import { unchanged } from '../../storage/preconditions.js';
import { shownName, type AdmissionPlugin, type AdmissionRequest } from '../chain.js';
import { readOnce, type Found, type Lookup, type LookupAll } from '../listers.js';
import { objectOf } from '../new-object.js';

const priorityClasses = { group: 'scheduling.k8s.io', version: 'v1', plural: 'priorityclasses' };

interface PriorityClass {
  readonly name: string;
  readonly value: number;
  readonly preemptionPolicy: string;
  readonly isDefault: boolean;
}

const readClass = readOnce((object): PriorityClass => ({
  name: text(object, 'metadata', 'name'),
  value: integer(object, 'value'),
  preemptionPolicy: text(object, 'preemptionPolicy') || 'PreemptLowerPriority',
  isDefault: flag(object, 'globalDefault'),
}));

const without: Omit<PriorityClass, 'isDefault'> = {
  name: '',
  value: 0,
  preemptionPolicy: 'PreemptLowerPriority',
};

export function priority(look: Lookup, lookAll: LookupAll): AdmissionPlugin {
  return {
    name: 'Priority',
    mutate: (request) => {
      keepOfStored(request);
      const pod = objectOf(request, '', 'pods');
      if (pod === undefined) return undefined;
      const spec = ensure(pod, 'spec');
      const name = text(spec, 'priorityClassName');
      if (name !== '') return takeNamed(request, spec, name, look);
      const all = lookAll(priorityClasses);
      if (all instanceof Promise)
        return all.then((found) => {
          takeDefault(request, spec, found);
        });
      takeDefault(request, spec, all);
      return undefined;
    },
    validate: (request) => {
      const given = objectOf(request, priorityClasses.group, priorityClasses.plural, [
        'CREATE',
        'UPDATE',
      ]);
      return given !== undefined && flag(given, 'globalDefault')
        ? demandOnlyDefault(request, given, lookAll)
        : undefined;
    },
  };
}

/**
 * Preserves priority and preemptionPolicy on update, because a resubmitted manifest has neither.
 */
function keepOfStored(request: AdmissionRequest): void {
  const pod = objectOf(request, '', 'pods', ['UPDATE']);
  if (pod === undefined) return;
  const [spec, old] = [ensure(pod, 'spec'), child(request.oldObject, 'spec') ?? {}];
  for (const field of ['priority', 'preemptionPolicy'])
    if (!isSet(spec, field)) copyField(spec, old, field);
}

async function takeNamed(
  request: AdmissionRequest,
  spec: JsonObject,
  name: string,
  look: Lookup,
): Promise<void> {
  const entry = await look(priorityClasses, name);
  if (entry === undefined) refuse(request, `no PriorityClass with name ${name} was found`);
  request.guards.push(unchanged(entry));
  take(request, spec, readClass(entry));
}

/** Applies the global default. If an earlier race has left several, the lowest value wins. */
function takeDefault(request: AdmissionRequest, spec: JsonObject, { entries }: Found): void {
  const [lowest = without] = entries
    .map(readClass)
    .filter(({ isDefault }) => isDefault)
    .sort((a, b) => a.value - b.value);
  if (lowest.name !== '') spec['priorityClassName'] = lowest.name;
  take(request, spec, lowest);
}

function take(
  request: AdmissionRequest,
  spec: JsonObject,
  { value, preemptionPolicy }: Omit<PriorityClass, 'isDefault'>,
): void {
  const given = optionalInteger(spec, 'priority');
  const tail = 'must not be provided in pod spec; priority admission controller computed';
  const from = 'from the given PriorityClass name';
  if (given !== undefined && given !== value)
    refuse(request, `the integer value of priority (${given}) ${tail} ${value} ${from}`);
  spec['priority'] = value;
  const policy = optionalText(spec, 'preemptionPolicy');
  if (policy !== undefined && policy !== preemptionPolicy)
    refuse(
      request,
      `the string value of PreemptionPolicy (${policy}) ${tail} ${preemptionPolicy} ${from}`,
    );
  spec['preemptionPolicy'] = preemptionPolicy;
}

async function demandOnlyDefault(
  request: AdmissionRequest,
  { metadata }: KubeObject,
  lookAll: LookupAll,
): Promise<void> {
  const { entries, unchanged: since } = await lookAll(priorityClasses);
  const other = entries
    .map(readClass)
    .find(({ name, isDefault }) => isDefault && name !== metadata.name);
  if (other !== undefined)
    refuse(
      request,
      `PriorityClass ${other.name} is already marked as default. Only one default can exist`,
    );
  // Prevents two concurrent writes from both creating a global default.
  request.guards.push(unchanged(since));
}

function refuse(request: AdmissionRequest, why: string): never {
  throw forbidden(request.resource, shownName(request), why);
}
