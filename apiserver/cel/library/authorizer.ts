// The Kubernetes CEL library for authorization checks, such as
// `authorizer.group('apps').resource('deployments').check('create').allowed()`.
import { parseFieldSelector } from '../../apimachinery/selectors/field-selector.js';
import { parseLabelSelector } from '../../apimachinery/selectors/label-selector.js';
import { isDns1123Label, isDns1123Subdomain } from '../../apimachinery/validation/names.js';
import { overload, type Library, type Result } from '../checker/declarations.js';
import { abstract } from '../checker/types.js';
import { Failure } from '../interpreter/error-value.js';
import { Foreign } from '../interpreter/values.js';

export interface AccessQuestion {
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

export interface AccessAnswer {
  readonly isAllowed: boolean;
  readonly reason: string;
  readonly error?: string;
}

/**
 * Authorizes a request synchronously. If the decision is not available yet, it throws so that the
 * caller can await the decision and evaluate again.
 */
export type AskAccess = (question: AccessQuestion) => AccessAnswer;

class Asked extends Foreign {
  readonly type;
  readonly ask: AskAccess;
  readonly about: Partial<AccessQuestion>;

  constructor(name: string, ask: AskAccess, about: Partial<AccessQuestion>) {
    super();
    this.type = abstract(`kubernetes.authorization.${name}`);
    this.ask = ask;
    this.about = about;
  }

  equals(other: Foreign): boolean {
    return other === this;
  }

  as(name: string, more: Partial<AccessQuestion>): Asked {
    return new Asked(name, this.ask, { ...this.about, ...more });
  }
}

class Decision extends Foreign {
  readonly type = abstract('kubernetes.authorization.Decision');
  readonly answer: AccessAnswer;
  constructor(answer: AccessAnswer) {
    super();
    this.answer = answer;
  }

  equals(other: Foreign): boolean {
    return other === this;
  }
}

/** Creates the value of the `authorizer` variable. */
export const authorizerOf = (ask: AskAccess): Foreign => new Asked('Authorizer', ask, {});
/** Creates the value of the `authorizer.requestResource` variable. */
export const resourceCheckOf = (ask: AskAccess, about: Partial<AccessQuestion>): Foreign =>
  new Asked('ResourceCheck', ask, about);

const present = (what: string, text: string, asked: () => Asked): Result =>
  text.trim() === '' ? new Failure(`${what} must not be empty`) : asked();

const serviceAccount = (self: Asked, namespace: string, name: string): Result => {
  if (isDns1123Label(namespace).length > 0) return new Failure(`Invalid service account namespace`);
  if (isDns1123Subdomain(name).length > 0) return new Failure(`Invalid service account name`);
  return self.as('Authorizer', { serviceAccount: `${namespace}/${name}` });
};

const check = (self: Asked, verb: string): Result =>
  new Decision(self.ask({ ...self.about, verb }));

/** An invalid selector is ignored, so it does not narrow the check. */
const selector =
  (field: 'fieldSelector' | 'labelSelector', parse: (text: string) => unknown) =>
  (self: Asked, text: string): Result => {
    try {
      parse(text);
      return self.as('ResourceCheck', { [field]: text });
    } catch {
      return self;
    }
  };

const of = 'kubernetes.authorization';
const refine = (id: string, field: keyof AccessQuestion) => [
  overload(
    `resourcecheck_${id}`,
    `${of}.ResourceCheck.(string) -> ${of}.ResourceCheck`,
    (self: Asked, text: string) => self.as('ResourceCheck', { [field]: text }),
  ),
];
const tell = (id: string, type: string, read: (answer: AccessAnswer) => boolean | string) => [
  overload(`decision_${id}`, `${of}.Decision.() -> ${type}`, ({ answer }: Decision) =>
    read(answer),
  ),
];

export const authorizer: Library = {
  path: [
    overload(
      'authorizer_path',
      `${of}.Authorizer.(string) -> ${of}.PathCheck`,
      (self: Asked, path: string) => present('path', path, () => self.as('PathCheck', { path })),
    ),
  ],
  group: [
    overload(
      'authorizer_group',
      `${of}.Authorizer.(string) -> ${of}.GroupCheck`,
      (self: Asked, group: string) => self.as('GroupCheck', { group }),
    ),
  ],
  serviceAccount: [
    overload(
      'authorizer_serviceaccount',
      `${of}.Authorizer.(string, string) -> ${of}.Authorizer`,
      serviceAccount,
    ),
  ],
  resource: [
    overload(
      'groupcheck_resource',
      `${of}.GroupCheck.(string) -> ${of}.ResourceCheck`,
      (self: Asked, resource: string) =>
        present('resource', resource, () => self.as('ResourceCheck', { resource })),
    ),
  ],
  subresource: refine('subresource', 'subresource'),
  namespace: refine('namespace', 'namespace'),
  name: refine('name', 'name'),
  fieldSelector: [
    overload(
      'authorizer_fieldselector',
      `${of}.ResourceCheck.(string) -> ${of}.ResourceCheck`,
      selector('fieldSelector', parseFieldSelector),
    ),
  ],
  labelSelector: [
    overload(
      'authorizer_labelselector',
      `${of}.ResourceCheck.(string) -> ${of}.ResourceCheck`,
      selector('labelSelector', parseLabelSelector),
    ),
  ],
  check: [
    overload('pathcheck_check', `${of}.PathCheck.(string) -> ${of}.Decision`, check),
    overload('resourcecheck_check', `${of}.ResourceCheck.(string) -> ${of}.Decision`, check),
  ],
  allowed: tell('allowed', 'bool', ({ isAllowed }) => isAllowed),
  reason: tell('reason', 'string', ({ reason }) => reason),
  errored: tell('errored', 'bool', ({ error }) => error !== undefined),
  error: tell('error', 'string', ({ error = '' }) => error),
};
