// The Kubernetes CEL library for authorization checks, such as
// `authorizer.group('apps').resource('deployments').check('create').allowed()`.
import { parseFieldSelector } from '../../apimachinery/selectors/field-selector.ts';
import { parseLabelSelector } from '../../apimachinery/selectors/label-selector.ts';
import {
  validateDns1123Label,
  validateDns1123Subdomain,
} from '../../apimachinery/validation/names.ts';
import { overload, type Library, type CelResult } from '../checker/declarations.ts';
import { abstractType } from '../checker/types.ts';
import { CelError, OpaqueValue } from '../interpreter/values.ts';

export interface CelAuthorizationRequest {
  readonly verb: string;
  /** The path of a non-resource request. If unset, the other fields describe a resource. */
  readonly path?: string;
  readonly group?: string;
  readonly resource?: string;
  readonly subresource?: string;
  readonly namespace?: string;
  readonly name?: string;
  readonly fieldSelector?: string;
  readonly labelSelector?: string;
  /** The ServiceAccount to check, as `namespace/name`. Defaults to the requesting user. */
  readonly serviceAccount?: string;
}

export interface CelAuthorizationDecision {
  readonly isAllowed: boolean;
  readonly reason: string;
  readonly error?: string;
}

/**
 * Authorizes a request synchronously. If the decision is not available yet, it throws so that the
 * caller can await the decision and evaluate again.
 */
export type CelAuthorize = (request: CelAuthorizationRequest) => CelAuthorizationDecision;

class CheckBuilder extends OpaqueValue {
  readonly type;
  readonly authorize: CelAuthorize;
  readonly attributes: Partial<CelAuthorizationRequest>;

  constructor(name: string, authorize: CelAuthorize, attributes: Partial<CelAuthorizationRequest>) {
    super();
    this.type = abstractType(`kubernetes.authorization.${name}`);
    this.authorize = authorize;
    this.attributes = attributes;
  }

  equals(other: OpaqueValue): boolean {
    return other === this;
  }

  extend(name: string, added: Partial<CelAuthorizationRequest>): CheckBuilder {
    return new CheckBuilder(name, this.authorize, { ...this.attributes, ...added });
  }
}

class Decision extends OpaqueValue {
  readonly type = abstractType('kubernetes.authorization.Decision');
  readonly decision: CelAuthorizationDecision;
  constructor(decision: CelAuthorizationDecision) {
    super();
    this.decision = decision;
  }

  equals(other: OpaqueValue): boolean {
    return other === this;
  }
}

/** Creates the value of the `authorizer` variable. */
export const createAuthorizerValue = (authorize: CelAuthorize): OpaqueValue =>
  new CheckBuilder('Authorizer', authorize, {});
/** Creates the value of the `authorizer.requestResource` variable. */
export const createResourceCheckValue = (
  authorize: CelAuthorize,
  attributes: Partial<CelAuthorizationRequest>,
): OpaqueValue => new CheckBuilder('ResourceCheck', authorize, attributes);

const requireNonEmpty = (label: string, text: string, build: () => CheckBuilder): CelResult =>
  text.trim() === '' ? new CelError(`${label} must not be empty`) : build();

const serviceAccount = (self: CheckBuilder, namespace: string, name: string): CelResult => {
  if (validateDns1123Label(namespace).length > 0)
    return new CelError(`Invalid service account namespace`);
  if (validateDns1123Subdomain(name).length > 0)
    return new CelError(`Invalid service account name`);
  return self.extend('Authorizer', { serviceAccount: `${namespace}/${name}` });
};

const check = (self: CheckBuilder, verb: string): CelResult =>
  new Decision(self.authorize({ ...self.attributes, verb }));

/** An invalid selector is ignored, so it does not narrow the check. */
const selectorSetter =
  (field: 'fieldSelector' | 'labelSelector', parse: (text: string) => unknown) =>
  (self: CheckBuilder, text: string): CelResult => {
    try {
      parse(text);
      return self.extend('ResourceCheck', { [field]: text });
    } catch {
      return self;
    }
  };

const typePrefix = 'kubernetes.authorization';
const attributeSetter = (id: string, field: keyof CelAuthorizationRequest) => [
  overload(
    `resourcecheck_${id}`,
    `${typePrefix}.ResourceCheck.(string) -> ${typePrefix}.ResourceCheck`,
    (self: CheckBuilder, text: string) => self.extend('ResourceCheck', { [field]: text }),
  ),
];
const decisionGetter = (
  id: string,
  type: string,
  read: (decision: CelAuthorizationDecision) => boolean | string,
) => [
  overload(`decision_${id}`, `${typePrefix}.Decision.() -> ${type}`, ({ decision }: Decision) =>
    read(decision),
  ),
];

export const authorizerLibrary: Library = {
  path: [
    overload(
      'authorizer_path',
      `${typePrefix}.Authorizer.(string) -> ${typePrefix}.PathCheck`,
      (self: CheckBuilder, path: string) =>
        requireNonEmpty('path', path, () => self.extend('PathCheck', { path })),
    ),
  ],
  group: [
    overload(
      'authorizer_group',
      `${typePrefix}.Authorizer.(string) -> ${typePrefix}.GroupCheck`,
      (self: CheckBuilder, group: string) => self.extend('GroupCheck', { group }),
    ),
  ],
  serviceAccount: [
    overload(
      'authorizer_serviceaccount',
      `${typePrefix}.Authorizer.(string, string) -> ${typePrefix}.Authorizer`,
      serviceAccount,
    ),
  ],
  resource: [
    overload(
      'groupcheck_resource',
      `${typePrefix}.GroupCheck.(string) -> ${typePrefix}.ResourceCheck`,
      (self: CheckBuilder, resource: string) =>
        requireNonEmpty('resource', resource, () => self.extend('ResourceCheck', { resource })),
    ),
  ],
  subresource: attributeSetter('subresource', 'subresource'),
  namespace: attributeSetter('namespace', 'namespace'),
  name: attributeSetter('name', 'name'),
  fieldSelector: [
    overload(
      'authorizer_fieldselector',
      `${typePrefix}.ResourceCheck.(string) -> ${typePrefix}.ResourceCheck`,
      selectorSetter('fieldSelector', parseFieldSelector),
    ),
  ],
  labelSelector: [
    overload(
      'authorizer_labelselector',
      `${typePrefix}.ResourceCheck.(string) -> ${typePrefix}.ResourceCheck`,
      selectorSetter('labelSelector', parseLabelSelector),
    ),
  ],
  check: [
    overload(
      'pathcheck_check',
      `${typePrefix}.PathCheck.(string) -> ${typePrefix}.Decision`,
      check,
    ),
    overload(
      'resourcecheck_check',
      `${typePrefix}.ResourceCheck.(string) -> ${typePrefix}.Decision`,
      check,
    ),
  ],
  allowed: decisionGetter('allowed', 'bool', ({ isAllowed }) => isAllowed),
  reason: decisionGetter('reason', 'string', ({ reason }) => reason),
  errored: decisionGetter('errored', 'bool', ({ error }) => error !== undefined),
  error: decisionGetter('error', 'string', ({ error = '' }) => error),
};
