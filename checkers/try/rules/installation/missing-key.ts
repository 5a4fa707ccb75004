// A variable, a volume or a `subPath` names a key that its ConfigMap or Secret lacks.
// installers/gitops/ also reports a missing key of a HelmRelease's `valuesFrom`.
import { posix } from 'node:path';
import {
  getBool,
  getObject,
  getObjects,
  getString,
} from '../../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { allContainersOf } from '../../snapshot/pods.ts';
import type { Subject } from '../../snapshot/subject.ts';
import type { Problem, Rule } from '../rule.ts';
import { dataKeysOf, isInSubPath } from '../shared/config-uses.ts';
import { predictKeys } from '../shared/creators.ts';
import { checkKeys, resolveReferences } from '../shared/references.ts';
import { suggest } from '../../../suggest-name.ts';

export const missingKeyRule: Rule = {
  name: 'missing-key',
  severity: 'warning',
  summary: 'A ConfigMap or Secret lacks a key that an object needs.',
  example: "`subPath: ngnix.conf`, or `key: tls.cert` of a Certificate's Secret.",
  fix: 'Correct the key.',
  checks: {
    *object(subject) {
      for (const reference of resolveReferences(subject)) yield* checkKeys(reference);
      yield* checkSubPaths(subject);
    },
  },
  blindSpots: [{ phrase: 'the subPathExpr mounts of', appliesTo: hasSubPathExpression }],
};

/** Returns the files that a volume or one of its projections has, or undefined if they are unknown. */
function filesOfSource(subject: Subject, source: JsonObject): string[] | undefined {
  const token = getObject(source, 'serviceAccountToken');
  if (token !== undefined) return [getString(token, 'path')];
  const configMap = getObject(source, 'configMap');
  const reference = configMap ?? getObject(source, 'secret') ?? getObject(source, 'downwardAPI');
  // The files of any other kind of volume are written at run time.
  if (reference === undefined) return undefined;
  // `items` lists the files. Without it, each key of the ConfigMap or Secret becomes a file.
  const items = getObjects(reference, 'items');
  if (items.length > 0) return items.map((item) => getString(item, 'path'));
  // An optional ConfigMap or Secret may lack the file on purpose.
  if (getBool(reference, 'optional')) return undefined;

  const { namespace } = subject;
  const kind = configMap === undefined ? 'Secret' : 'ConfigMap';
  const name = getString(reference, 'name') || getString(reference, 'secretName');
  const config = subject.find(kind, namespace, name);
  // A controller that does not run here may add keys, as cert-manager adds `tls.crt`.
  const predictedKeys = predictKeys(subject, { kind, namespace, name });
  // Another check reports the missing object, so it is not reported again here.
  if (config === undefined && predictedKeys.length === 0) return undefined;
  return [...dataKeysOf(config), ...predictedKeys];
}

function filesOfVolume(subject: Subject, name: string): string[] | undefined {
  const volume = subject.pod?.spec.volumes?.find((it) => it.name === name);
  // The volume of a StatefulSet's claim template is not in the Pod template.
  if (volume === undefined) return undefined;
  const filesPerSource = (volume.projected?.sources ?? [volume]).map((it) =>
    filesOfSource(subject, it),
  );
  return filesPerSource.every((files) => files !== undefined) ? filesPerSource.flat() : undefined;
}

/** See https://kubernetes.io/docs/concepts/storage/volumes/#using-subpath. */
function* checkSubPaths(subject: Subject): Iterable<Problem> {
  for (const container of allContainersOf(subject.pod))
    for (const { name, subPath = '', mountPath } of container.volumeMounts ?? []) {
      // This is true for an empty `subPath`, and for `.` and `./`.
      const isWholeVolume = posix.join('.', subPath, '.') === '.';
      if (isWholeVolume) continue;
      const files = filesOfVolume(subject, name);
      if (files === undefined || files.some((file) => isInSubPath(file, subPath))) continue;
      const message =
        `volume ${name} has no key "${subPath}" (subPath in container ${container.name}), so an ` +
        `empty directory is mounted at ${mountPath}${suggest(subPath, files, 'it has')}`;
      yield { message, evidence: subPath };
    }
}

function hasSubPathExpression({ pod }: Subject): boolean {
  const mounts = allContainersOf(pod).flatMap(({ volumeMounts = [] }) => volumeMounts);
  return mounts.some(({ subPathExpr = '' }) => subPathExpr !== '');
}
