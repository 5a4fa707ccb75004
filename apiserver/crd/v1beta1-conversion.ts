// kube-apiserver stores CRDs as apiextensions.k8s.io/v1beta1, although it serves only v1. That
// version keeps a setting at the top of the spec when all versions of the CRD share it.
import { cloneJson } from '../apimachinery/json/json.ts';
import type { JsonObject, KubeObject } from '../apimachinery/kube-object.ts';
import {
  getObject,
  getObjects,
  getOrCreateObject,
  getString,
  getStrings,
} from '../apimachinery/field-accessors.ts';

/** Maps each shared field of a v1beta1 spec to its name within a version. */
const sharedFields: Readonly<Record<string, string>> = {
  validation: 'schema',
  subresources: 'subresources',
  additionalPrinterColumns: 'additionalPrinterColumns',
  selectableFields: 'selectableFields',
};

/** Converts the spec to v1 in place. A CRD of any other version is returned unchanged. */
export function crdFromV1beta1(crd: KubeObject): KubeObject {
  if (crd.apiVersion !== 'apiextensions.k8s.io/v1beta1') return crd;
  const spec = getOrCreateObject(crd, 'spec');
  const { version = null } = spec;
  const listed = getObjects(spec, 'versions');
  const versions = listed.length > 0 ? listed : [{ name: version, served: true, storage: true }];
  spec['versions'] = versions.map((entry) => convertVersion(entry, spec));
  for (const name of ['version', ...Object.keys(sharedFields)]) Reflect.deleteProperty(spec, name);
  // The default is true in v1beta1 and false in v1, where false is omitted.
  if (spec['preserveUnknownFields'] === false) delete spec['preserveUnknownFields'];
  else spec['preserveUnknownFields'] = true;
  const conversion = getObject(spec, 'conversion');
  if (conversion !== undefined) spec['conversion'] = convertConversion(conversion);
  return crd;
}

function convertVersion(version: JsonObject, spec: JsonObject): JsonObject {
  const result = { ...version };
  for (const [field, name] of Object.entries(sharedFields)) {
    const value = spec[field] ?? null;
    if (value !== null) result[name] = cloneJson(value);
  }
  const columns = getObjects(result, 'additionalPrinterColumns');
  if (columns.length > 0)
    result['additionalPrinterColumns'] = columns.map(({ JSONPath: jsonPath = '', ...column }) => ({
      ...column,
      jsonPath,
    }));
  return result;
}

function convertConversion(conversion: JsonObject): JsonObject {
  const strategy = getString(conversion, 'strategy');
  if (strategy !== 'Webhook') return { strategy };
  const clientConfig = getObject(conversion, 'webhookClientConfig');
  const reviewVersions = getStrings(conversion, 'conversionReviewVersions');
  const webhook = {
    ...(clientConfig === undefined ? {} : { clientConfig }),
    conversionReviewVersions: reviewVersions.length > 0 ? [...reviewVersions] : ['v1beta1'],
  };
  return { strategy, webhook };
}
