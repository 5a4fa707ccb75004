// The steps of a create that need no request and no store. The create pipeline and the offline
// validator share them.
import { nameSuffix, suffixLength } from '../apimachinery/generate-name.ts';
import type { KubeObject, ObjectMeta } from '../apimachinery/kube-object.ts';
import type { FieldError } from '../apimachinery/validation/field-error.ts';
import { typeOf } from '../schema/compile-type.ts';
import { fillZeros } from '../schema/zero-values.ts';
import { dropDisabledFields, findRejectedValues } from './release-rules.ts';
import type { RestDeps } from './rest-deps.ts';
import type { WriteContext } from './write-context.ts';
import { dedupeOwnerReferences } from './metadata-rules.ts';

interface CreateContext extends Pick<WriteContext, 'resource' | 'context'> {
  readonly deps: Pick<RestDeps, 'release' | 'types' | 'newUid'>;
}

const maxNameLength = 63;

/** Expands `generateName` with one random suffix, so that a repeated attempt gets the same name. */
export class NameGenerator {
  readonly #random: () => number;
  #suffix: string | undefined;

  constructor(random: () => number) {
    this.#random = random;
  }

  generate(prefix: string): string {
    this.#suffix ??= nameSuffix(this.#random);
    return prefix.slice(0, maxNameLength - suffixLength) + this.#suffix;
  }

  hasGenerated({ name, generateName = '' }: ObjectMeta): boolean {
    return this.#suffix !== undefined && name === this.generate(generateName);
  }
}

/** Sets the fields that the server manages, and drops those that a client may not set. */
export function initializeObject(
  create: CreateContext,
  object: KubeObject,
  names: NameGenerator,
): void {
  const { deps, resource, context } = create;
  wipeMetadata(object);
  const { metadata } = object;
  metadata.uid = deps.newUid();
  metadata.creationTimestamp = context.now;
  const { name = '', generateName = '' } = metadata;
  if (name === '' && generateName !== '') metadata.name = names.generate(generateName);
  // Mutating admission can add duplicates after decoding.
  dedupeOwnerReferences(object, 'admitted', context.warn);
  dropDisabledFields(deps, resource.schema, object);
  resource.strategy.prepareForCreate?.(object, context);
  restoreStatusZeros(create, object);
  if (resource.hasGeneration) object.metadata.generation = 1;
}

/** Returns the errors against the rules of the kind and of the release. */
export const kindErrors = ({ deps, resource }: CreateContext, object: KubeObject): FieldError[] =>
  (resource.strategy.validate?.(object, deps.release) ?? []).concat(
    resource.strategy.validateCreate?.(object, deps.release) ?? [],
    findRejectedValues(deps, resource.schema, object),
  );

/** Removes the server-managed metadata from a new object. */
export function wipeMetadata({ metadata }: KubeObject): void {
  delete metadata.resourceVersion;
  delete metadata['selfLink'];
  delete metadata.deletionTimestamp;
  delete metadata.deletionGracePeriodSeconds;
  delete metadata.uid;
  delete metadata.creationTimestamp;
}

/** Decoding adds the zero values, but a strategy may then reset the status or add to it. */
export function restoreStatusZeros({ deps, resource }: CreateContext, object: KubeObject): void {
  if (resource.isCustom === true) return;
  const field = typeOf(resource.schema, deps.types).map?.fields.get('status');
  if (field !== undefined) fillZeros(object['status'], field.type);
}
