// Compiles a FlowSchema (KEP-1040) into fast predicates. Every request is tested against the
// schemas in order until one matches.
import { children, flag, integer, text, texts } from '../../kinds/validation/field-accessors.js';
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.js';
import type { UserInfo } from '../../apimachinery/user-info.js';
import type { PathInfo, RequestInfo, ResourceInfo } from '../filters/request-info.js';

type Test<T> = (value: T) => boolean;

/** The request attributes that APF uses for classification and work estimation. */
export interface Asked {
  readonly user: UserInfo;
  readonly info: RequestInfo;
  /** The query string without the leading '?'. */
  readonly search: string;
  /** The declared body size, or undefined if it is unknown. */
  readonly bodyBytes: number | undefined;
}

export interface FlowSchema {
  readonly name: string;
  /** Undefined for a built-in default that is not stored. */
  readonly uid: string | undefined;
  readonly level: string;
  readonly precedence: number;
  /** Returns the flow distinguisher of a request. */
  readonly distinguish: (user: UserInfo, info: RequestInfo) => string;
  readonly matches: (user: UserInfo, info: RequestInfo) => boolean;
}

export function readFlowSchema(object: KubeObject): FlowSchema {
  const rules = children(object, 'spec', 'rules').map(readRule);
  const method = text(object, 'spec', 'distinguisherMethod', 'type');
  return {
    name: object.metadata.name ?? '',
    uid: object.metadata.uid,
    level: text(object, 'spec', 'priorityLevelConfiguration', 'name'),
    precedence: integer(object, 'spec', 'matchingPrecedence'),
    distinguish: distinguishers[method] ?? (() => ''),
    matches: (user, info) =>
      rules.some(
        ({ subjects, resources, paths }) =>
          subjects.some((fits) => fits(user)) &&
          (info.type === 'resource'
            ? resources.some((fits) => fits(info))
            : paths.some((fits) => fits(info))),
      ),
  };
}

const distinguishers: Readonly<Record<string, FlowSchema['distinguish']>> = {
  ByUser: ({ name }) => name,
  ByNamespace: (_user, info) => (info.type === 'resource' ? info.namespace : ''),
};

/** Compares schemas by matchingPrecedence, then by name. */
export const inOrder = (a: FlowSchema, b: FlowSchema): number =>
  a.precedence - b.precedence || (a.name < b.name ? -1 : 1);

const readRule = (rule: JsonObject) => ({
  subjects: children(rule, 'subjects').map(readSubject),
  resources: children(rule, 'resourceRules').map(readResourceRule),
  paths: children(rule, 'nonResourceRules').map(readPathRule),
});

function readSubject(subject: JsonObject): Test<UserInfo> {
  switch (text(subject, 'kind')) {
    case 'User': {
      const isNamed = oneOf([text(subject, 'user', 'name')]);
      return ({ name }) => isNamed(name);
    }
    case 'Group': {
      const wanted = text(subject, 'group', 'name');
      return wanted === '*' ? () => true : ({ groups }) => groups.includes(wanted);
    }
    case 'ServiceAccount': {
      const name = text(subject, 'serviceAccount', 'name');
      const below = `system:serviceaccount:${text(subject, 'serviceAccount', 'namespace')}:`;
      return name === '*'
        ? (user) => user.name.startsWith(below)
        : (user) => user.name === below + name;
    }
    default:
      return () => false;
  }
}

function readResourceRule(rule: JsonObject): Test<ResourceInfo> {
  const verb = oneOf(texts(rule, 'verbs'));
  const group = oneOf(texts(rule, 'apiGroups'));
  const resource = oneOf(texts(rule, 'resources'));
  const namespace = oneOf(texts(rule, 'namespaces'));
  const clusterScope = flag(rule, 'clusterScope');
  return (info) =>
    verb(info.verb) &&
    resource(info.subresource === '' ? info.plural : `${info.plural}/${info.subresource}`) &&
    group(info.group) &&
    (info.namespace === '' ? clusterScope : namespace(info.namespace));
}

function readPathRule(rule: JsonObject): Test<PathInfo> {
  const verb = oneOf(texts(rule, 'verbs'));
  const urls = texts(rule, 'nonResourceURLs');
  const isAll = urls.includes('*');
  // A URL also matches the paths below it, with or without a trailing `*`.
  const tops = urls.map((url) => `${url.replace(/\*$/, '').replace(/\/$/, '')}/`);
  return (info) =>
    verb(info.verb) &&
    (isAll || urls.includes(info.path) || tops.some((top) => info.path.startsWith(top)));
}

const oneOf = (wanted: readonly string[]): Test<string> =>
  wanted.includes('*') ? () => true : (value) => wanted.includes(value);
