// kube-apiserver still stores CRDs as apiextensions.k8s.io/v1beta1, which it does not serve. That
// version keeps a setting at the top of the spec when all versions of the CRD share it.
import { cloneJson } from '../object/json.js';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../object/kube-object.js';
import { child, children } from '../kinds/rules/fields.js';

export function crdFromV1beta1(crd: KubeObject): KubeObject {
  const old = child(crd, 'spec') ?? {};
  const { validation, subresources, additionalPrinterColumns, selectableFields, ...spec } = old;
  const shared = withoutEmpty({
    schema: validation,
    subresources,
    additionalPrinterColumns,
    selectableFields,
  });
  const listed = children(old, 'versions');
  const versions =
    listed.length > 0 ? listed : [{ name: old['version'] ?? '', served: true, storage: true }];
  spec['versions'] = versions.map((version) =>
    convertVersion({ ...version, ...cloneJson(shared) }),
  );
  delete spec['version'];
  // The default is true in v1beta1 and false in v1, where false is omitted.
  if (spec['preserveUnknownFields'] === false) delete spec['preserveUnknownFields'];
  else spec['preserveUnknownFields'] = true;
  spec['conversion'] = convertConversion(child(old, 'conversion') ?? { strategy: 'None' });
  return { ...crd, spec };
}

function convertVersion(version: JsonObject): JsonObject {
  const columns = children(version, 'additionalPrinterColumns').map(({ JSONPath, ...column }) => ({
    ...column,
    jsonPath: JSONPath ?? '',
  }));
  return columns.length === 0 ? version : { ...version, additionalPrinterColumns: columns };
}

function convertConversion(conversion: JsonObject): JsonObject {
  const { webhookClientConfig: clientConfig, conversionReviewVersions, ...rest } = conversion;
  if (!isJsonObject(clientConfig)) return rest;
  return { ...rest, webhook: withoutEmpty({ clientConfig, conversionReviewVersions }) };
}

function withoutEmpty(fields: Readonly<Record<string, Json | undefined>>): JsonObject {
  const result: JsonObject = {};
  for (const [name, value] of Object.entries(fields))
    if (value !== undefined && value !== null) result[name] = value;
  return result;
}
