// Compiles a FlowSchema (KEP-1040) into fast predicates. Every request is tested against the
// schemas in order until one matches.
import {
  getObjects,
  getBool,
  getInt,
  getString,
  getStrings,
} from '../../apimachinery/field-accessors.ts';
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.ts';
import type { UserInfo } from '../../apimachinery/user-info.ts';
import type { PathInfo, RequestInfo, ResourceInfo } from '../filters/request-info.ts';

type Predicate<T> = (value: T) => boolean;

/** The request attributes that APF uses for classification and work estimation. */
export interface RequestDigest {
  readonly user: UserInfo;
  readonly info: RequestInfo;
  /** The query string without the leading '?'. */
  readonly search: string;
  /** The size of the body, or undefined if it is unknown. */
  readonly bodyBytes: number | undefined;
}

export interface FlowSchema {
  readonly name: string;
  /** Undefined for a built-in default that is not stored. */
  readonly uid: string | undefined;
  readonly level: string;
  readonly precedence: number;
  readonly distinguish: (user: UserInfo, info: RequestInfo) => string;
  readonly matches: (user: UserInfo, info: RequestInfo) => boolean;
}

export function readFlowSchema(object: KubeObject): FlowSchema {
  const rules = getObjects(object, 'spec', 'rules').map(readRule);
  const method = getString(object, 'spec', 'distinguisherMethod', 'type');
  return {
    name: object.metadata.name ?? '',
    uid: object.metadata.uid,
    level: getString(object, 'spec', 'priorityLevelConfiguration', 'name'),
    precedence: getInt(object, 'spec', 'matchingPrecedence'),
    distinguish: distinguishers[method] ?? (() => ''),
    matches: (user, info) =>
      rules.some(
        ({ subjects, resources, paths }) =>
          subjects.some((matches) => matches(user)) &&
          (info.type === 'resource'
            ? resources.some((matches) => matches(info))
            : paths.some((matches) => matches(info))),
      ),
  };
}

const distinguishers: Readonly<Record<string, FlowSchema['distinguish']>> = {
  ByUser: ({ name }) => name,
  ByNamespace: (_user, info) => (info.type === 'resource' ? info.namespace : ''),
};

export const compareFlowSchemas = (a: FlowSchema, b: FlowSchema): number =>
  a.precedence - b.precedence || (a.name < b.name ? -1 : 1);

const readRule = (rule: JsonObject) => ({
  subjects: getObjects(rule, 'subjects').map(readSubject),
  resources: getObjects(rule, 'resourceRules').map(readResourceRule),
  paths: getObjects(rule, 'nonResourceRules').map(readPathRule),
});

function readSubject(subject: JsonObject): Predicate<UserInfo> {
  switch (getString(subject, 'kind')) {
    case 'User': {
      const isNamed = oneOf([getString(subject, 'user', 'name')]);
      return ({ name }) => isNamed(name);
    }
    case 'Group': {
      const expected = getString(subject, 'group', 'name');
      return expected === '*' ? () => true : ({ groups }) => groups.includes(expected);
    }
    case 'ServiceAccount': {
      const name = getString(subject, 'serviceAccount', 'name');
      const prefix = `system:serviceaccount:${getString(subject, 'serviceAccount', 'namespace')}:`;
      return name === '*'
        ? (user) => user.name.startsWith(prefix)
        : (user) => user.name === prefix + name;
    }
    default:
      return () => false;
  }
}

function readResourceRule(rule: JsonObject): Predicate<ResourceInfo> {
  const matchesVerb = oneOf(getStrings(rule, 'verbs'));
  const matchesGroup = oneOf(getStrings(rule, 'apiGroups'));
  const matchesResource = oneOf(getStrings(rule, 'resources'));
  const matchesNamespace = oneOf(getStrings(rule, 'namespaces'));
  const clusterScope = getBool(rule, 'clusterScope');
  return (info) =>
    matchesVerb(info.verb) &&
    matchesResource(info.subresource === '' ? info.plural : `${info.plural}/${info.subresource}`) &&
    matchesGroup(info.group) &&
    (info.namespace === '' ? clusterScope : matchesNamespace(info.namespace));
}

function readPathRule(rule: JsonObject): Predicate<PathInfo> {
  const matchesVerb = oneOf(getStrings(rule, 'verbs'));
  const urls = getStrings(rule, 'nonResourceURLs');
  const matchesAllUrls = urls.includes('*');
  // A URL also matches the paths below it, with or without a trailing `*`.
  const prefixes = urls.map((url) => `${url.replace(/\*$/, '').replace(/\/$/, '')}/`);
  return (info) =>
    matchesVerb(info.verb) &&
    (matchesAllUrls ||
      urls.includes(info.path) ||
      prefixes.some((prefix) => info.path.startsWith(prefix)));
}

const oneOf = (expected: readonly string[]): Predicate<string> =>
  expected.includes('*') ? () => true : (value) => expected.includes(value);
