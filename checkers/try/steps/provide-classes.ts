// Creates stand-ins for the StorageClasses, PriorityClasses and RuntimeClasses that a project names
// but does not define, because the user's real cluster probably has them. For example,
// `storageClassName: gp3` gets a StorageClass `gp3`, so that the claim can bind, and the run
// (`Trial`) reports that it was missing. A name that looks like a typo gets no stand-in.
//
// An IngressClass needs none, because no controller here reads it.
import {
  getObject,
  getObjects,
  getString,
} from '../../../apiserver/apimachinery/field-accessors.js';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import { provisionedByAnnotation } from '../../../controllers/volumes/matching.js';
import { groupKindOf, isKind } from '../../recorder.js';
import { standInAnnotation } from '../../unknown-kinds.js';
import { correctTypo, findSimilarName } from '../checks/suggest.js';
import { unknownValue } from '../checks/typos.js';
import { podSpecOfManifest } from '../pods.js';
import type { Trial } from '../trial.js';

interface ClassKind {
  readonly apiVersion: string;
  readonly kind: string;
  /** The field that names a class. */
  readonly field: string;
  /** Returns the parts of a manifest that may have the field. */
  readonly specsOf: (object: KubeObject) => (JsonObject | undefined)[];
  /** The fields of a stand-in, apart from its metadata. */
  readonly content: JsonObject;
}

const isCoreKind = (object: KubeObject, kind: string): boolean =>
  object.apiVersion === 'v1' && object.kind === kind;

function claimSpecsOf(object: KubeObject): (JsonObject | undefined)[] {
  if (isCoreKind(object, 'PersistentVolumeClaim')) return [getObject(object, 'spec')];
  const podSpec = podSpecOfManifest(object);
  if (podSpec === undefined) return [];
  const ephemeral = getObjects(podSpec, 'volumes').map((volume) =>
    getObject(volume, 'ephemeral', 'volumeClaimTemplate'),
  );
  const templates = [...getObjects(object, 'spec', 'volumeClaimTemplates'), ...ephemeral];
  return templates.map((template) => getObject(template, 'spec'));
}

const classKinds: readonly ClassKind[] = [
  {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    field: 'storageClassName',
    specsOf: claimSpecsOf,
    content: { provisioner: 'stand-in.frontdesk.test', allowVolumeExpansion: true },
  },
  {
    apiVersion: 'scheduling.k8s.io/v1',
    kind: 'PriorityClass',
    field: 'priorityClassName',
    specsOf: (object) => [podSpecOfManifest(object)],
    content: { value: 0 },
  },
  {
    apiVersion: 'node.k8s.io/v1',
    kind: 'RuntimeClass',
    field: 'runtimeClassName',
    specsOf: (object) => [podSpecOfManifest(object)],
    content: { handler: 'stand-in' },
  },
];

const nameOf = ({ metadata }: KubeObject): string => getString(metadata, 'name');

const isStandIn = ({ metadata }: KubeObject): boolean =>
  metadata.annotations?.[standInAnnotation] !== undefined;

const listOwnNames = (
  type: Pick<ClassKind, 'apiVersion' | 'kind'>,
  objects: readonly KubeObject[],
): string[] => objects.filter((it) => isKind(groupKindOf(it), groupKindOf(type))).map(nameOf);

/** The `group` of the problems about one missing class. */
const groupOf = (kind: string, name: string): string => `${kind} ${name} is missing`;

export async function provideClasses(trial: Trial, objects: readonly KubeObject[]): Promise<void> {
  for (const classKind of classKinds) {
    const { apiVersion, kind, field, specsOf, content } = classKind;
    await reviseStandIns(trial, classKind, objects);
    const uses = objects
      .flatMap((object) =>
        specsOf(object).map((spec) => ({ object, name: getString(spec, field) })),
      )
      .filter(({ name }) => name !== '');
    if (uses.length === 0 || trial.isDescribedByUser(groupKindOf(classKind))) continue;
    const { own, all } = await listClassNames(trial, classKind, objects);
    for (const { object, name } of uses) {
      if (all.includes(name)) continue;
      // The checks report such a name, with the one that was probably meant.
      const isMistake = (correctTypo(name, all) ?? findSimilarName(name, own)) !== undefined;
      if (isMistake) continue;
      const metadata = { name, annotations: { [standInAnnotation]: '' } };
      const standIn = { apiVersion, kind, metadata, ...content };
      // No cluster can have a class that the server rejects, such as `system-high`.
      const applied = trial.client.apply(standIn, { fieldManager: 'frontdesk' });
      if (!(await applied.catch(() => false))) continue;
      trial.report([
        {
          rule: 'missing-class',
          object: trial.nameOfManifest(object),
          target: { kind, namespace: undefined, name },
          message: `${kind.toLowerCase()} "${name}" not found (${field})`,
          group: groupOf(kind, name),
          ...unknownValue(undefined),
        },
      ]);
    }
  }
}

/**
 * Flux and Argo CD apply a project in parts, so a later part may define a class that an earlier one
 * has used. Its stand-in must then go, because most fields of a class are immutable.
 */
async function reviseStandIns(
  { client, problems, phase }: Trial,
  { apiVersion, kind }: ClassKind,
  objects: readonly KubeObject[],
): Promise<void> {
  const own = listOwnNames({ apiVersion, kind }, objects);
  if (own.length === 0) return;
  for (const standIn of (await client.list({ apiVersion, kind })).items.filter(isStandIn)) {
    const name = nameOf(standIn);
    // An old version that relies on the cluster's class has found a real one.
    const reported = problems.filter(
      (it) => it.phase === phase && it.group === groupOf(kind, name),
    );
    if (reported.length === 0) continue;
    const isDefined = own.includes(name);
    if (isDefined) await client.delete(standIn);
    const intended = correctTypo(name, own);
    for (const problem of reported) {
      const index = problems.indexOf(problem);
      if (isDefined) problems.splice(index, 1);
      else if (intended !== undefined) problems[index] = { ...problem, ...unknownValue(intended) };
    }
  }
}

/** `own` has the classes that the project defines. `all` adds the cluster's, except stand-ins. */
async function listClassNames(
  { client }: Trial,
  { apiVersion, kind }: ClassKind,
  objects: readonly KubeObject[],
): Promise<{ own: string[]; all: string[] }> {
  const own = listOwnNames({ apiVersion, kind }, objects);
  const stored = (await client.list({ apiVersion, kind })).items
    .filter((it) => !isStandIn(it))
    .map(nameOf);
  if (kind !== 'StorageClass') return { own, all: [...own, ...stored] };
  // A claim binds to a static PersistentVolume with the same class name, even without a
  // StorageClass.
  const { items } = await client.list({ apiVersion: 'v1', kind: 'PersistentVolume' });
  const volumes = [
    ...objects.filter((object) => isCoreKind(object, 'PersistentVolume')),
    ...items.filter(
      ({ metadata }) => metadata.annotations?.[provisionedByAnnotation] === undefined,
    ),
  ];
  const ofVolumes = volumes.map((volume) => getString(volume, 'spec', 'storageClassName'));
  return { own, all: [...own, ...stored, ...ofVolumes] };
}
