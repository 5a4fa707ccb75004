// Validates the keywords in a CRD schema. It applies the per-node constraints of
// keyword-constraints.ts and the restrictions inside server-managed metadata.
import { violationsMax, type FieldError } from '../../apimachinery/validation/field-error.js';
import type { SchemaNode } from '../../apimachinery/schema-node.js';
import { foreignFacts, keywordFacts, type KeywordFacts } from './keyword-constraints.js';
import { itemFaults } from './list-type-constraints.js';
import { branchesAt, propertyPath, type SchemaPart } from './schema-path.js';
import { faultsBy, rowsFor, type Rule } from './constraint-table.js';
import { sorted } from './structural.js';
import { ruleFaults } from './cel-rule-fields.js';

/** Returns sorted errors, stopping once there are more than a response can list. */
export function keywordErrors(schema: SchemaNode, path: string): FieldError[] {
  const errors: FieldError[] = [];
  for (const part of partsOf(schema, path))
    for (const fault of faultsOf(part)) {
      errors.push(fault);
      if (errors.length > violationsMax) return sorted(errors);
    }
  return sorted(errors);
}

/** Returns true if the schema uses unsupported keywords, which other checks cannot process. */
export function hasForeignKeywords(schema: SchemaNode, path: string): boolean {
  for (const { node } of partsOf(schema, path))
    for (const _fault of faultsByKeyword(node, path, foreignFacts)) return true;
  return false;
}

const allFacts: KeywordFacts = new Map([...foreignFacts, ...keywordFacts]);

function* faultsOf({ node, path, head }: Part): Generator<FieldError> {
  yield* faultsByKeyword(node, path, allFacts);
  if (node['x-kubernetes-list-type'] !== undefined) yield* itemFaults(node, path);
  if (node['x-kubernetes-validations'] !== undefined) yield* ruleFaults(node, path);
  if (head !== undefined) yield* faultsBy(head, node, path);
}

function* faultsByKeyword(
  node: SchemaNode,
  path: string,
  facts: KeywordFacts,
): Generator<FieldError> {
  for (const keyword of Object.keys(node)) {
    const rules = facts.get(keyword);
    if (rules !== undefined && (node[keyword] ?? null) !== null) yield* faultsBy(rules, node, path);
  }
}

interface Part extends SchemaPart {
  /** The constraints inside a resource's metadata, kind and apiVersion. Undefined elsewhere. */
  readonly head: readonly Rule[] | undefined;
}

const { barred } = rowsFor<SchemaNode>();
const embeds = (node: SchemaNode): boolean => node['x-kubernetes-embedded-resource'] === true;

const noResource = barred(
  'x-kubernetes-embedded-resource',
  'must not be used inside of resource meta',
  embeds,
);
const noDefault = (where: string): Rule =>
  barred('default', `must not be set ${where}`, (node) => (node.default ?? null) !== null);

/** Constraints by resource field: metadata, kind or apiVersion. */
type Heads = ReadonlyMap<string, readonly Rule[]>;
const headsWith = (rulesFor: (member: string) => readonly Rule[]): Heads =>
  new Map(['metadata', 'kind', 'apiVersion'].map((member) => [member, rulesFor(member)]));

const ofEmbedded = headsWith(() => [noResource]);
const ofRoot = headsWith((member) => [noResource, noDefault(`in top-level ${member}`)]);
const ofMaps = [noResource, noDefault('inside additionalProperties applying to object metadata')];

/** Yields each node once, in no order, including additionalProperties in branches. */
function* partsOf(schema: SchemaNode, path: string): Generator<Part> {
  const left: Part[] = [{ node: schema, path, head: undefined }];
  for (let part = left.pop(); part !== undefined; part = left.pop()) {
    yield part;
    const ofResource = embeds(part.node) ? ofEmbedded : undefined;
    addPartsBelow(part, part.node === schema ? ofRoot : ofResource, left);
  }
}

function addPartsBelow(part: Part, heads: Heads | undefined, parts: Part[]): void {
  const { node, path, head } = part;
  const { additionalProperties, items, properties = {} } = node;
  const add = (inner: SchemaNode, innerPath: string, its: Part['head']): void => {
    parts.push({ node: inner, path: innerPath, head: its });
  };
  for (const name of Object.keys(properties))
    add(properties[name] ?? {}, propertyPath(path, name), head ?? heads?.get(name));
  if (items !== undefined && !Array.isArray(items)) add(items, `${path}.items`, head);
  if (typeof additionalProperties === 'object')
    add(additionalProperties, `${path}.additionalProperties`, head && ofMaps);
  for (const branch of branchesAt(part)) add(branch.node, branch.path, head);
}
