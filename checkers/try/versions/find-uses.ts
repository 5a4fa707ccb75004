// Finds the "features" in an object or a patch, as the user wrote it. A feature is a kind, field,
// value or CEL function that not every Kubernetes release has, such as a Pod's `spec.hostUsers`.
// apiserver/releases/features.ts lists them, and compare.ts decides what a release does with each
// use.
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import { isEmpty } from '../../../apiserver/apimachinery/field-accessors.ts';
import { parseApiVersion, type JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { KindRef } from '../../../apiserver/apimachinery/local-client-types.ts';
import { FeatureFinder, type Use as FoundUse } from '../../../apiserver/releases/feature-finder.ts';
import { features, type Feature } from '../../../apiserver/releases/features.ts';
import { findKindFeature } from '../../../apiserver/releases/release.ts';
import { kubernetesTypes } from '../../../apiserver/schema/type-registry.ts';

export interface Use {
  readonly feature: Feature;
  /** The field, such as `spec.containers[0].resizePolicy`. It is empty for a kind. */
  readonly path: string;
  /** Names the use in a message: the `spec.hostUsers` of `1.32 drops spec.hostUsers`. */
  readonly subject: string;
  /**
   * `effective` if the value changes behavior, `no-effect` if it asks for what a cluster does
   * without the field, and `empty` if it is null or empty.
   */
  readonly content: 'effective' | 'no-effect' | 'empty';
}

const finder = new FeatureFinder(features);

/** Returns nothing for a custom resource. */
export function findUses({ apiVersion, kind }: KindRef, object: JsonObject): Use[] {
  const schemaName = kubernetesTypes.nameOf({ ...parseApiVersion(apiVersion), kind });
  if (schemaName === undefined) return [];
  const uses: Use[] = [];
  const feature = findKindFeature(apiVersion, kind);
  if (feature !== undefined)
    uses.push({
      feature,
      path: '',
      subject: `the kind ${kind} of ${apiVersion}`,
      content: 'effective',
    });
  // A write to the object itself does not set its status.
  return uses.concat(finder.find(schemaName, { ...object, status: undefined }).map(toUse));
}

function toUse({ feature, path, value, description }: FoundUse): Use {
  // A feature within a field is either a certain value, or CEL with a `description` such as `the CEL
  // function isIP()`.
  const partOfField = feature.value === undefined ? description : stringifyJson(value);
  if (partOfField !== undefined)
    return { feature, path, subject: `${partOfField} in ${path}`, content: 'effective' };
  // The feature is the field itself.
  if (isEmpty(value)) return { feature, path, subject: path, content: 'empty' };
  const content = value === feature.noEffect ? 'no-effect' : 'effective';
  return { feature, path, subject: path, content };
}
