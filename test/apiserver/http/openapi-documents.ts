// Builds OpenAPI documents for the built-in resources and a custom Widget kind.
import type { DocumentReply } from '../../../apiserver/http/response/cached-document.ts';
import { OpenApiV2 } from '../../../apiserver/http/openapi/openapi-v2.ts';
import { OpenApiV3 } from '../../../apiserver/http/openapi/openapi-v3.ts';
import { builtInResources } from '../../../apiserver/kinds/built-in-resources.ts';
import { ResourceRegistry } from '../../../apiserver/kinds/resource-registry.ts';
import { Descriptions } from '../../../apiserver/schema/field-descriptions.ts';
import type { Resource } from '../../../apiserver/kinds/resource.ts';
import type { SchemaNode } from '../../../apiserver/apimachinery/schema-node.ts';
import { loadBuiltInTypes, type TypeRegistry } from '../../../apiserver/schema/type-registry.ts';
import { kinds } from '../../support/objects/kinds.ts';
import { defaultRelease } from '../../../apiserver/releases/release.ts';

export type Tree = { [name: string]: Tree } & Tree[] & string;

export const types = loadBuiltInTypes();
export const builtInRegistry = (): ResourceRegistry =>
  new ResourceRegistry(builtInResources(kinds));
export const v3 = (rows = builtInRegistry(), known = types): OpenApiV3 =>
  new OpenApiV3(rows, known, new Descriptions(), defaultRelease);
export const v2 = (rows = builtInRegistry(), known = types): OpenApiV2 =>
  new OpenApiV2(rows, known, new Descriptions(), defaultRelease);
export const read = async (reply: Promise<DocumentReply | undefined>): Promise<Tree> =>
  JSON.parse(Buffer.from((await reply)!.body).toString()) as Tree;

export const schemaName = 'com.example.v1.Widget';

export function withWidget(more: SchemaNode = {}): { rows: ResourceRegistry; known: TypeRegistry } {
  const rows = builtInRegistry();
  const known = loadBuiltInTypes();
  known.put(schemaName, {
    type: 'object',
    properties: {
      apiVersion: { type: 'string' },
      kind: { type: 'string' },
      metadata: { $ref: '#/definitions/io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta' },
      spec: {
        type: 'object',
        description: 'Of our own.',
        required: ['size', 'name'],
        properties: {
          name: { type: 'string', default: 'a' },
          size: { 'x-kubernetes-int-or-string': true, nullable: true },
        },
      },
      status: { type: 'object' },
      open: {
        type: 'object',
        'x-kubernetes-preserve-unknown-fields': true,
        properties: { known: { type: 'string' } },
      },
    },
    'x-kubernetes-group-version-kind': [{ group: 'example.com', version: 'v1', kind: 'Widget' }],
    'x-kubernetes-selectable-fields': [{ fieldPath: 'spec.name' }],
    ...more,
  });
  const like = rows.find('apps', 'v1', 'deployments')!;
  const widget: Resource = {
    ...like,
    group: 'example.com',
    plural: 'widgets',
    kind: 'Widget',
    listKind: 'WidgetList',
    schema: schemaName,
    subresources: {},
    isCustom: true,
  };
  rows.put([widget]);
  return { rows, known };
}
