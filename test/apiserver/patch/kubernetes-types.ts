// Compiled built-in and custom resource types for the patch tests.
import type { SchemaNode } from '../../../apiserver/apimachinery/schema-node.ts';
import type { Type } from '../../../apiserver/apimachinery/compiled-type.ts';
import { typeOf } from '../../../apiserver/schema/compile-type.ts';
import { kubernetesTypes, loadBuiltInTypes } from '../../../apiserver/schema/type-registry.ts';

export const typeNamed = (name: string): Type => typeOf(name, kubernetesTypes);

export function customType(schema: SchemaNode): Type {
  const types = loadBuiltInTypes();
  types.put('com.example.v1.Custom', schema);
  return typeOf('com.example.v1.Custom', types);
}

export const podType = typeNamed('io.k8s.api.core.v1.Pod');
export const serviceType = typeNamed('io.k8s.api.core.v1.Service');
export const configMapType = typeNamed('io.k8s.api.core.v1.ConfigMap');
export const deploymentType = typeNamed('io.k8s.api.apps.v1.Deployment');

/** Returns the Status fields of the error that the function throws. */
export function statusOf(run: () => unknown): { code: number; message: string; reason: string } {
  try {
    run();
  } catch (error) {
    if (error instanceof Error && 'code' in error && 'reason' in error) {
      const { code, reason, message } = error;
      return { code: Number(code), reason: String(reason), message };
    }
    throw error;
  }
  throw new Error('nothing was thrown');
}
