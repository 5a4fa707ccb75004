// Finds the features of the table in an object or a patch, as the user wrote it.
import { isEmpty } from '../../../apiserver/apimachinery/field-accessors.js';
import { parseApiVersion, type JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { KindRef } from '../../../apiserver/apimachinery/local-client-types.js';
import { FeatureFinder, type Use as FoundUse } from '../../../apiserver/releases/feature-finder.js';
import { features, type Feature } from '../../../apiserver/releases/features.js';
import { findKindFeature } from '../../../apiserver/releases/release.js';
import { kubernetesTypes } from '../../../apiserver/schema/type-registry.js';

export interface Use {
  readonly feature: Feature;
  /** The field, such as `spec.containers[0].resizePolicy`. It is empty for a kind. */
  readonly path: string;
  /** The words that follow "rejects" or "drops". */
  readonly subject: string;
  /** Whether the value asks for something, for what happens anyway, or is null or empty. */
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
  return uses.concat(finder.find(schemaName, { ...object, status: undefined }).map(describe));
}

function describe({ feature, path, value, description }: FoundUse): Use {
  const what = feature.value === undefined ? description : JSON.stringify(value);
  if (what !== undefined)
    return { feature, path, subject: `${what} in ${path}`, content: 'effective' };
  const content = value === feature.noEffect ? 'no-effect' : 'effective';
  return { feature, path, subject: path, content: isEmpty(value) ? 'empty' : content };
}
