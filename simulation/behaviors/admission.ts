// Rejects an invalid behavior annotation on a Pod or a Pod template, so that the client sees the
// error when it applies the manifest. Warns about one on the workload itself, which has no effect,
// and about a misspelled key.
import { InputError } from '../../runtime/options/fields.ts';
import type { AdmissionPlugin } from '../../apiserver/admission/chain.ts';
import type { JsonObject } from '../../apiserver/apimachinery/kube-object.ts';
import { invalid, invalidObject } from '../../apiserver/apimachinery/validation/field-error.ts';
import { didYouMean } from '../../runtime/text/suggest.ts';
import { fallbackClassAnnotation } from '../../apiserver/kinds/default-class.ts';
import {
  getObject,
  getObjects,
  getString,
  valueAt,
} from '../../apiserver/apimachinery/field-accessors.ts';
import { indexAnnotation, simulatedLabel, stoppedAnnotation } from '../nodes.ts';
import { parseBehaviorAnnotation } from './parse.ts';
import { behaviorAnnotation, overrideAnnotation } from './plan.ts';

const template = ['spec', 'template'];
/** The path of the Pod or the Pod template in each kind. */
const podPaths = new Map<string, readonly string[]>([
  ['Pod', []],
  ['CronJob', ['spec', 'jobTemplate', ...template]],
  ...['DaemonSet', 'Deployment', 'Job', 'ReplicaSet', 'ReplicationController', 'StatefulSet'].map(
    (kind) => [kind, template] as const,
  ),
]);

export const podBehaviorAdmission: AdmissionPlugin = {
  name: 'PodBehavior',
  validate: ({ resource, object, oldObject, name, warn }) => {
    const path = resource.isCustom === true ? undefined : podPaths.get(resource.kind);
    // Keys are checked in the object's own metadata and in that of its template, if it has one.
    for (const parentPath of [[], path?.length ? path : template])
      for (const message of checkKeys(object, oldObject, [...parentPath, 'metadata']))
        warn(message);
    if (path === undefined) return;
    const own = ['metadata', 'annotations', behaviorAnnotation];
    const isAdded = valueAt(object, own) !== undefined && valueAt(oldObject, own) === undefined;
    if (isAdded && valueAt(object, [...path, ...own]) === undefined) {
      const expected = [...path, 'metadata', 'annotations'].join('.');
      warn(`${behaviorAnnotation} has no effect on a ${resource.kind}: move it to ${expected}`);
    }
    for (const annotation of [behaviorAnnotation, overrideAnnotation]) {
      const field = [...path, 'metadata', 'annotations'];
      const text = valueAt(object, [...field, annotation]);
      if (typeof text !== 'string' || text === valueAt(oldObject, [...field, annotation])) continue;
      const spec = getObject({ spec: valueAt(object, [...path, 'spec']) }, 'spec');
      const location = `${field.join('.')}[${annotation}]`;
      const problem = findProblem(text, spec, (message) => {
        warn(`${location}: ${message}`);
      });
      if (problem !== undefined)
        throw invalidObject(resource, name, [invalid(location, text, problem)]);
    }
  },
};

/** `frontdesk try` reads this annotation, which accepts the findings of an object. */
export const ignoreAnnotation = 'frontdesk.test/ignore';

const knownKeys = {
  annotations: [
    behaviorAnnotation,
    overrideAnnotation,
    stoppedAnnotation,
    indexAnnotation,
    fallbackClassAnnotation,
    ignoreAnnotation,
  ],
  labels: [simulatedLabel],
};
const prefix = 'frontdesk.test/';
const withoutPrefix = (key: string): string => key.slice(key.indexOf('/') + 1);
const allNames = Object.values(knownKeys).flat().map(withoutPrefix);

/** Returns a warning for each new label or annotation that is meant for frontdesk but is unknown. */
function* checkKeys(
  object: JsonObject | undefined,
  oldObject: JsonObject | undefined,
  metadata: readonly string[],
): Generator<string> {
  for (const [map, known] of Object.entries(knownKeys)) {
    const path = [...metadata, map];
    for (const key of Object.keys(getObject({ map: valueAt(object, path) }, 'map') ?? {})) {
      if (!key.startsWith('frontdesk') || known.includes(key)) continue;
      const name = withoutPrefix(key);
      const isOurs = key.startsWith(prefix) || allNames.includes(name);
      if (!isOurs || valueAt(oldObject, [...path, key]) !== undefined) continue;
      const hint =
        key.startsWith(prefix) && allNames.includes(name)
          ? `; move it to the ${map === 'labels' ? 'annotations' : 'labels'}`
          : didYouMean(name, allNames, prefix);
      yield `${path.join('.')}: ${key} has no effect${hint}`;
    }
  }
}

function findProblem(
  text: string,
  spec: JsonObject | undefined,
  warn: (message: string) => void,
): string | undefined {
  const names = ['initContainers', 'containers', 'ephemeralContainers']
    .flatMap((list) => getObjects(spec, list))
    .map((container) => getString(container, 'name'));
  try {
    const unknown = parseBehaviorAnnotation(text, warn)
      .map(({ container }) => container)
      .find((container) => container !== undefined && !names.includes(container));
    return unknown && `unknown container "${unknown}"; there are ${names.join(', ')}`;
  } catch (error) {
    if (error instanceof InputError) return error.message;
    throw error;
  }
}
