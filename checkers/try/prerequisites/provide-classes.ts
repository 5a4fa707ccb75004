// Creates stand-ins for the StorageClasses, PriorityClasses and RuntimeClasses that a project names
// but does not define, because the user's real cluster probably has them. For example,
// `storageClassName: gp3` gets a StorageClass `gp3`, so that the claim can bind, and the run
// reports that it was missing. A name that looks like a typo gets no stand-in.
//
// An IngressClass needs none, because no controller here reads it.
import {
  getObject,
  getObjects,
  getString,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { provisionedByAnnotation } from '../../../controllers/volumes/matching.ts';
import { groupKindOf, isKind } from '../../group-kind.ts';
import { standInAnnotation } from '../../live/unknown-kinds.ts';
import { missingClassRule } from '../rules/installation/missing-objects.ts';
import { unknownValue } from '../rules/shared/absence.ts';
import { correctTypo, findSimilarName } from '../../suggest-name.ts';
import { podSpecOfManifest } from '../snapshot/pods.ts';
import type { Trial } from '../trial/trial.ts';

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

const listDefinedNames = (
  type: Pick<ClassKind, 'apiVersion' | 'kind'>,
  objects: readonly KubeObject[],
): string[] => objects.filter((it) => isKind(groupKindOf(it), groupKindOf(type))).map(nameOf);

/** `objects` are the manifests that are about to be applied. */
export async function provideClasses(trial: Trial, objects: readonly KubeObject[]): Promise<void> {
  for (const classKind of classKinds) {
    await reviseStandIns(trial, classKind, objects);
    const uses = objects.flatMap((object) => listUses(classKind, object));
    // If -f has classes of this kind, they are taken to be all that the user's cluster has.
    if (uses.length === 0 || trial.isDescribedByUser(groupKindOf(classKind))) continue;
    const { definedNames, knownNames } = await listClassNames(trial, classKind, objects);
    for (const use of uses) {
      if (knownNames.includes(use.name)) continue;
      // A name is probably a mistake if it misspells any known class (`standrad` for `standard`), or
      // just resembles one that the project defines (`fast` for `shop-fast`). It then gets no
      // stand-in, and the checks report it later, with the name that was probably meant.
      const intended = correctTypo(use.name, knownNames) ?? findSimilarName(use.name, definedNames);
      if (intended === undefined) await createStandIn(trial, classKind, use);
    }
  }
}

/** A manifest, and the name of a class that it asks for. */
interface ClassUse {
  readonly object: KubeObject;
  readonly name: string;
}

const listUses = ({ specsOf, field }: ClassKind, object: KubeObject): ClassUse[] =>
  specsOf(object)
    .map((spec) => ({ object, name: getString(spec, field) }))
    .filter(({ name }) => name !== '');

/** Creates the class, and reports that it was missing. */
async function createStandIn(
  trial: Trial,
  { apiVersion, kind, field, content }: ClassKind,
  { object, name }: ClassUse,
): Promise<void> {
  const metadata = { name, annotations: { [standInAnnotation]: '' } };
  const standIn = { apiVersion, kind, metadata, ...content };
  try {
    await trial.client.apply(standIn, { fieldManager: 'frontdesk' });
  } catch {
    // No cluster can have a class that the server rejects, such as `system-high`.
    return;
  }
  trial.report(missingClassRule, {
    object: trial.nameOfManifest(object),
    target: { kind, namespace: undefined, name },
    message: `${kind.toLowerCase()} "${name}" not found (${field})`,
    group: `${kind} ${name} is missing`,
    // There is no similar name to suggest, which makes the problem only a note.
    ...unknownValue(undefined),
  });
}

/**
 * Flux and Argo CD apply a project in parts, so `objects` may define a class for which an earlier
 * part got a stand-in. The stand-in is then deleted, because most fields of a class are immutable,
 * and its problems are withdrawn. If the names only nearly match, the problems get a "did you mean".
 */
async function reviseStandIns(
  { client, stepLog: { problems } }: Trial,
  { apiVersion, kind }: ClassKind,
  objects: readonly KubeObject[],
): Promise<void> {
  const definedNames = listDefinedNames({ apiVersion, kind }, objects);
  if (definedNames.length === 0) return;
  const { items } = await client.list({ apiVersion, kind });
  for (const standIn of items.filter(isStandIn)) {
    const name = nameOf(standIn);
    const reported = problems.filter(
      ({ rule, target }) =>
        rule === missingClassRule && target?.kind === kind && target.name === name,
    );
    // Without a problem in this phase, the stand-in is from an earlier one, and stays. The old
    // version relied on that class, so a real upgrade would also find it in the cluster.
    if (reported.length === 0) continue;
    const intended = correctTypo(name, definedNames);
    if (definedNames.includes(name)) {
      await client.delete(standIn);
      for (const problem of reported) problems.splice(problems.indexOf(problem), 1);
    } else if (intended !== undefined) {
      for (const problem of reported)
        problems[problems.indexOf(problem)] = { ...problem, ...unknownValue(intended) };
    }
  }
}

/**
 * `definedNames` are the classes in `objects`. `knownNames` adds the cluster's, except stand-ins.
 */
async function listClassNames(
  { client }: Trial,
  { apiVersion, kind }: ClassKind,
  objects: readonly KubeObject[],
): Promise<{ definedNames: string[]; knownNames: string[] }> {
  const definedNames = listDefinedNames({ apiVersion, kind }, objects);
  const stored = (await client.list({ apiVersion, kind })).items
    .filter((it) => !isStandIn(it))
    .map(nameOf);
  if (kind !== 'StorageClass') return { definedNames, knownNames: [...definedNames, ...stored] };
  // A claim binds to a static PersistentVolume with the same class name, even without a
  // StorageClass.
  const { items } = await client.list({ apiVersion: 'v1', kind: 'PersistentVolume' });
  const staticVolumes = [
    ...objects.filter((object) => isCoreKind(object, 'PersistentVolume')),
    ...items.filter(
      ({ metadata }) => metadata.annotations?.[provisionedByAnnotation] === undefined,
    ),
  ];
  const ofVolumes = staticVolumes.map((volume) => getString(volume, 'spec', 'storageClassName'));
  return { definedNames, knownNames: [...definedNames, ...stored, ...ofVolumes] };
}
