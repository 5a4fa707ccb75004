// Rejects an invalid behavior annotation on a Pod or a Pod template, so that the client sees the
// error when it applies the manifest. Warns about one on the workload itself, which has no effect,
// and about a misspelled key.
import { InputError } from '../../runtime/options/fields.ts';
import type { AdmissionPlugin } from '../../apiserver/admission/chain.ts';
import { isJsonObject, type JsonObject } from '../../apiserver/apimachinery/kube-object.ts';
import { invalid, invalidObject } from '../../apiserver/apimachinery/validation/field-error.ts';
import { didYouMean } from '../../runtime/text/suggest.ts';
import { fallbackClassAnnotation } from '../../apiserver/kinds/default-class.ts';
import { getObjects, getString, valueAt } from '../../apiserver/apimachinery/field-accessors.ts';
import { indexAnnotation, simulatedLabel, stoppedAnnotation } from '../nodes.ts';
import { parseBehaviorAnnotation } from './parse.ts';
import { behaviorAnnotation, overrideAnnotation } from './plan.ts';
import { metricsAnnotation } from '../../controllers/autoscaler/declared-metrics.ts';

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
    const podPath = resource.isCustom === true ? undefined : podPaths.get(resource.kind);
    // Keys are checked in the object's own metadata and in that of its template, if it has one.
    const templatePath = podPath?.length ? podPath : template;
    for (const metadataPath of [['metadata'], [...templatePath, 'metadata']])
      for (const message of checkKeys(object, oldObject, metadataPath)) warn(message);
    if (podPath === undefined) return;

    const pod = objectAt(object, podPath);
    const oldPod = objectAt(oldObject, podPath);
    const field = [...podPath, 'metadata', 'annotations'].join('.');
    if (hasBehavior(object) && !hasBehavior(oldObject) && !hasBehavior(pod))
      warn(`${behaviorAnnotation} has no effect on a ${resource.kind}: move it to ${field}`);
    for (const key of [behaviorAnnotation, overrideAnnotation]) {
      const text = annotationOf(pod, key);
      if (typeof text !== 'string' || text === annotationOf(oldPod, key)) continue;
      const location = `${field}[${key}]`;
      const problem = findProblem(text, pod, (message) => {
        warn(`${location}: ${message}`);
      });
      if (problem !== undefined)
        throw invalidObject(resource, name, [invalid(location, text, problem)]);
    }
  },
};

function objectAt(parent: JsonObject | undefined, path: readonly string[]): JsonObject | undefined {
  const value = valueAt(parent, path);
  return isJsonObject(value) ? value : undefined;
}

const annotationOf = (object: JsonObject | undefined, key: string) =>
  valueAt(object, ['metadata', 'annotations', key]);

const hasBehavior = (object: JsonObject | undefined): boolean =>
  annotationOf(object, behaviorAnnotation) !== undefined;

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
    metricsAnnotation,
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
    for (const key of Object.keys(objectAt(object, path) ?? {})) {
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
  pod: JsonObject | undefined,
  warn: (message: string) => void,
): string | undefined {
  const names = ['initContainers', 'containers', 'ephemeralContainers']
    .flatMap((list) => getObjects(pod, 'spec', list))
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
