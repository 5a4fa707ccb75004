// Resolves the references of Flux objects to other objects among the known manifests. For example,
// an entry of `valuesFrom` becomes the data of a ConfigMap or a Secret.
import {
  getBool,
  getObjects,
  getString,
  getStringMap,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { correctTypo } from '../../suggest-name.ts';
import type { DeliveryContext } from '../model/delivery.ts';
import { NotRendered } from '../model/not-rendered.ts';
import type { Target } from '../model/rendering.ts';

/** Returns the object that a reference names. Its namespace defaults to that of the referrer. */
export function targetOf(reference: JsonObject | undefined, referrer: KubeObject) {
  const namespace = getString(reference, 'namespace') || referrer.metadata.namespace;
  return { kind: getString(reference, 'kind'), namespace, name: getString(reference, 'name') };
}

/** `dependsOn` names objects of the same kind. */
export const dependenciesOf = (object: KubeObject): Target[] =>
  getObjects(object, 'spec', 'dependsOn').map((it) =>
    targetOf({ ...it, kind: object.kind }, object),
  );

/** A generator of kustomize appends this to a name, and updates only the references that it knows. */
export const generatedSuffix = /-[2456789bcdfghkmt]{10}$/;

export function adviseOnName(name: string, names: readonly string[]): string | undefined {
  const generated = names.find((it) => it.replace(generatedSuffix, '') === name);
  if (generated !== undefined)
    return `; kustomize has named it "${generated}": set disableNameSuffixHash, or add a nameReference to its configurations`;
  const intended = correctTypo(name, names);
  return intended && `; did you mean "${intended}"?`;
}

/**
 * Returns the error to throw for a ConfigMap or a Secret that the project lacks. If the name is a
 * likely mistake, the error also carries a finding.
 */
export function describeMissingData(target: Target, { manifests }: DeliveryContext): NotRendered {
  const { kind, namespace, name } = target;
  const reason = `it needs ${kind} "${name}", which is not in the project`;
  const names = manifests
    .listCurrentManifests()
    .filter((it) => it.kind === kind && it.metadata.namespace === namespace)
    .map((it) => getString(it, 'metadata', 'name'));
  const advice = adviseOnName(name, names);
  if (advice === undefined) return new NotRendered(`${reason}; pass it with -f`);
  const type = kind === 'Secret' ? 'missing-secret' : 'missing-configmap';
  const message = `${kind.toLowerCase()} "${name}" not found`;
  return new NotRendered(reason, { type, target, message, advice });
}

/** Returns the text of each key of a ConfigMap or a Secret. @throws NotRendered */
export function readData(
  reference: JsonObject,
  referrer: KubeObject,
  context: DeliveryContext,
): Record<string, string> {
  const target = targetOf(reference, referrer);
  const object = context.manifests.findManifest(target);
  if (object === undefined && !getBool(reference, 'optional'))
    throw describeMissingData(target, context);
  const data = { ...getStringMap(object, 'data') };
  if (target.kind === 'Secret')
    for (const [key, value] of Object.entries(data))
      data[key] = Buffer.from(value, 'base64').toString();
  const texts = { ...data, ...getStringMap(object, 'stringData') };
  if (target.kind === 'Secret') context.secrets.addInput(target.name, texts);
  return texts;
}
