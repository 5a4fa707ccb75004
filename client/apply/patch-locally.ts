// Merges a patch into an object as the server does, before its defaults and its validation.
import { ApiError } from '../../apiserver/apimachinery/api-error.ts';
import { anything, type Type } from '../../apiserver/apimachinery/compiled-type.ts';
import { getObject, getObjects } from '../../apiserver/apimachinery/field-accessors.ts';
import { runToCompletion } from '../../apiserver/apimachinery/incremental.ts';
import { cloneJson } from '../../apiserver/apimachinery/json/json.ts';
import {
  parseApiVersion,
  type Json,
  type KubeObject,
} from '../../apiserver/apimachinery/kube-object.ts';
import type { SchemaNode } from '../../apiserver/apimachinery/schema-node.ts';
import { applyConfiguration } from '../../apiserver/patch/managed-fields/apply.ts';
import { typeErrors } from '../../apiserver/patch/managed-fields/type-errors.ts';
import { applyMergePatch } from '../../apiserver/patch/merge-patch.ts';
import { applyStrategicMergePatch } from '../../apiserver/patch/strategic-merge.ts';
import { typeOf } from '../../apiserver/schema/compile-type.ts';
import { TypeRegistry, type Definitions } from '../../apiserver/schema/type-registry.ts';
import { ServerError, type ApiClient } from '../api-client.ts';
import { groupVersionPath } from '../rest-mapper.ts';
import { builtInTypeOf } from './apply-patch.ts';

export interface LocalPatch {
  readonly type: 'apply' | 'merge' | 'strategic';
  readonly patch: Json;
  readonly force: boolean;
  readonly fieldManager: string;
}

export interface SchemaSource {
  readonly client: ApiClient;
  /** The resource's name in a URL. */
  readonly plural: string;
  /** A CRD that the dry run would have stored. It replaces the server's schema. */
  readonly crd?: KubeObject | undefined;
}

interface KindSchema {
  readonly type: Type;
  readonly hasStatusSubresource: boolean;
}

/** @throws ServerError with the server's own words, as for a conflict. */
export async function patchLocally(
  object: KubeObject,
  { type, patch, force, fieldManager }: LocalPatch,
  source: SchemaSource,
): Promise<KubeObject> {
  const live = cloneJson(object);
  // The casts are safe because the applier's patches are objects, which keep the type and the name.
  const applied = cloneJson(patch) as KubeObject;
  try {
    if (type === 'merge') return runToCompletion(applyMergePatch(live, applied)) as KubeObject;
    if (type === 'strategic') {
      const steps = applyStrategicMergePatch(live, applied, builtInTypeOf(live) ?? anything);
      return runToCompletion(steps) as KubeObject;
    }
    const schema = await schemaOf(applied, source);
    return runToCompletion(
      applyConfiguration({
        live,
        applied,
        force,
        type: schema.type,
        manager: fieldManager,
        now: undefined,
        ignoreFields: schema.hasStatusSubresource ? ['status'] : undefined,
      }),
    );
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    const status = error.toStatus();
    const reason = status.reason === undefined ? '' : ` (${status.reason})`;
    throw new ServerError(error.code, `error from server${reason}: ${error.message}`, status);
  }
}

async function schemaOf(manifest: KubeObject, source: SchemaSource): Promise<KindSchema> {
  if (source.crd !== undefined) return schemaInCrd(manifest, source.crd);
  const type = builtInTypeOf(manifest);
  // A newer server can have fields that the built-in types lack.
  if (type === undefined || typeErrors(type, manifest).length > 0)
    return readPublishedSchema(manifest, source);
  return { type, hasStatusSubresource: type.map?.fields.has('status') === true };
}

function schemaInCrd({ apiVersion }: KubeObject, crd: KubeObject): KindSchema {
  const { version: name } = parseApiVersion(apiVersion);
  const version = getObjects(crd, 'spec', 'versions').find((it) => it['name'] === name);
  return {
    // Safe because the server has validated the CRD.
    type: compileKind(getObject(version, 'schema', 'openAPIV3Schema') as SchemaNode, {}),
    hasStatusSubresource: getObject(version, 'subresources', 'status') !== undefined,
  };
}

interface OpenApiDocument {
  readonly paths: object;
  readonly components: { readonly schemas: Definitions };
}

/** Every user may read the OpenAPI document, unlike a CRD. */
async function readPublishedSchema(
  { apiVersion, kind }: KubeObject,
  { client, plural }: SchemaSource,
): Promise<KindSchema> {
  const path = `/openapi/v3${groupVersionPath(apiVersion)}`;
  const { body } = await client.send({ path }).catch((cause: unknown) => {
    if (!(cause instanceof ServerError)) throw cause;
    throw new Error(`the dry run needs the schema at ${path}: ${cause.message}`, { cause });
  });
  // Safe because OpenAPI defines this shape.
  const { paths, components } = JSON.parse(body, unwrapReference) as OpenApiDocument;
  const schema = Object.values(components.schemas).find((node) =>
    node['x-kubernetes-group-version-kind']?.some(
      (it) => it.kind === kind && it.group === parseApiVersion(apiVersion).group,
    ),
  );
  if (schema === undefined) throw new Error(`the dry run needs the schema of ${kind} in ${path}`);
  return {
    type: compileKind(schema, components.schemas),
    hasStatusSubresource: Object.keys(paths).some((it) => it.endsWith(`/${plural}/{name}/status`)),
  };
}

/** OpenAPI 3.0 ignores the siblings of a `$ref`, so Kubernetes wraps it in an `allOf`. */
function unwrapReference(_key: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || !('allOf' in value)) return value;
  const first: unknown = Array.isArray(value.allOf) ? value.allOf[0] : undefined;
  const isReference = typeof first === 'object' && first !== null && '$ref' in first;
  return isReference ? { ...value, ...first } : value;
}

function compileKind(schema: SchemaNode, definitions: Definitions): Type {
  const types = new TypeRegistry(() => definitions);
  types.put('kind', schema);
  return typeOf('kind', types);
}
