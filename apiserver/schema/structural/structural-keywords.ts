// Validates the keywords in a CRD schema. It applies the per-node constraints of
// keyword-constraints.ts and the restrictions inside server-managed metadata.
import { maxFieldErrors, type FieldError } from '../../apimachinery/validation/field-error.ts';
import { type SchemaNode, isEmbeddedResource } from '../../apimachinery/schema-node.ts';
import {
  unsupportedKeywordConstraints,
  keywordConstraints,
  type KeywordConstraints,
} from './keyword-constraints.ts';
import { listItemErrors } from './list-type-constraints.ts';
import { branchesAt, propertyPath, type LocatedNode } from './schema-path.ts';
import { checkConstraints, constraintBuilders, type Constraint } from './constraint-table.ts';
import { sorted } from './structural.ts';
import { celRuleFieldErrors } from './cel-rule-fields.ts';

/** Returns sorted errors, stopping once there are more than a response can list. */
export function keywordErrors(schema: SchemaNode, path: string): FieldError[] {
  const errors: FieldError[] = [];
  for (const visited of walkNodes(schema, path))
    for (const error of nodeErrors(visited)) {
      errors.push(error);
      if (errors.length > maxFieldErrors) return sorted(errors);
    }
  return sorted(errors);
}

/** Returns true if the schema uses unsupported keywords, which other checks cannot process. */
export function hasUnsupportedKeywords(schema: SchemaNode, path: string): boolean {
  for (const { node } of walkNodes(schema, path))
    for (const _error of checkKeywords(node, path, unsupportedKeywordConstraints)) return true;
  return false;
}

const allConstraints: KeywordConstraints = new Map([
  ...unsupportedKeywordConstraints,
  ...keywordConstraints,
]);

function* nodeErrors({ node, path, metaChecks }: VisitedNode): Generator<FieldError> {
  yield* checkKeywords(node, path, allConstraints);
  if (node['x-kubernetes-list-type'] !== undefined) yield* listItemErrors(node, path);
  if (node['x-kubernetes-validations'] !== undefined) yield* celRuleFieldErrors(node, path);
  if (metaChecks !== undefined) yield* checkConstraints(metaChecks, node, path);
}

function* checkKeywords(
  node: SchemaNode,
  path: string,
  constraints: KeywordConstraints,
): Generator<FieldError> {
  for (const keyword of Object.keys(node)) {
    const applicable = constraints.get(keyword);
    if (applicable !== undefined && (node[keyword] ?? null) !== null)
      yield* checkConstraints(applicable, node, path);
  }
}

interface VisitedNode extends LocatedNode {
  /** The constraints inside a resource's metadata, kind and apiVersion. Undefined elsewhere. */
  readonly metaChecks: readonly Constraint[] | undefined;
}

const { forbiddenIf } = constraintBuilders<SchemaNode>();

const noEmbeddedResource = forbiddenIf(
  'x-kubernetes-embedded-resource',
  'must not be used inside of resource meta',
  isEmbeddedResource,
);
const noDefault = (where: string): Constraint =>
  forbiddenIf('default', `must not be set ${where}`, (node) => (node.default ?? null) !== null);

/** Constraints by resource field: metadata, kind or apiVersion. */
type MetaChecks = ReadonlyMap<string, readonly Constraint[]>;
const createMetaChecks = (rulesFor: (field: string) => readonly Constraint[]): MetaChecks =>
  new Map(['metadata', 'kind', 'apiVersion'].map((field) => [field, rulesFor(field)]));

const embeddedMetaChecks = createMetaChecks(() => [noEmbeddedResource]);
const rootMetaChecks = createMetaChecks((field) => [
  noEmbeddedResource,
  noDefault(`in top-level ${field}`),
]);
const mapValueChecks = [
  noEmbeddedResource,
  noDefault('inside additionalProperties applying to object metadata'),
];

/** Yields each node once, in no order, including additionalProperties in branches. */
function* walkNodes(schema: SchemaNode, path: string): Generator<VisitedNode> {
  const pending: VisitedNode[] = [{ node: schema, path, metaChecks: undefined }];
  for (let visited = pending.pop(); visited !== undefined; visited = pending.pop()) {
    yield visited;
    const resourceChecks = isEmbeddedResource(visited.node) ? embeddedMetaChecks : undefined;
    pushChildren(visited, visited.node === schema ? rootMetaChecks : resourceChecks, pending);
  }
}

function pushChildren(
  visited: VisitedNode,
  checksByField: MetaChecks | undefined,
  pending: VisitedNode[],
): void {
  const { node, path, metaChecks } = visited;
  const { additionalProperties, items, properties = {} } = node;
  const add = (child: SchemaNode, childPath: string, checks: VisitedNode['metaChecks']): void => {
    pending.push({ node: child, path: childPath, metaChecks: checks });
  };
  for (const name of Object.keys(properties))
    add(properties[name] ?? {}, propertyPath(path, name), metaChecks ?? checksByField?.get(name));
  if (items !== undefined && !Array.isArray(items)) add(items, `${path}.items`, metaChecks);
  if (typeof additionalProperties === 'object')
    add(additionalProperties, `${path}.additionalProperties`, metaChecks && mapValueChecks);
  for (const branch of branchesAt(visited)) add(branch.node, branch.path, metaChecks);
}
