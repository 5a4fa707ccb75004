// Validates an AuthenticationConfiguration and compiles its JWT authenticators and anonymous access
// settings. All errors are reported together.
import { child, children, flag, text } from '../../../kinds/validation/field-accessors.js';
import {
  forbiddenField,
  invalid,
  linesOf,
  tooMany,
  type FieldError,
} from '../../../apimachinery/validation/field-error.js';
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import { claimRules, type ClaimRules } from './claim-mappings.js';
import { issuerRules, type IssuerRules } from './issuer-config.js';
import { Repeats } from './duplicate-checker.js';

export interface JwtRules extends ClaimRules {
  readonly issuer: IssuerRules;
}

/** Settings for requests without credentials. */
export interface AnonymousRules {
  readonly isEnabled: boolean;
  /** The paths that allow anonymous requests. If empty, all paths do. */
  readonly paths: readonly string[];
}

export interface AuthenticationRules {
  readonly jwt: readonly JwtRules[];
  /** Undefined if the file has no `anonymous` field, in which case --anonymous-auth applies. */
  readonly anonymous: AnonymousRules | undefined;
}

export const anonymousTwice = forbiddenField(
  'anonymous',
  '--anonymous-auth flag cannot be set when anonymous field is configured in authentication configuration file',
);
export const anonymousChanged = forbiddenField(
  'anonymous',
  'changed from initial configuration file',
);

const issuersMax = 64;

/**
 * @param ownIssuers The cluster's ServiceAccount issuers.
 * @throws Error that lists all validation errors.
 */
export function rulesOf(
  configuration: JsonObject,
  ownIssuers: readonly string[],
): AuthenticationRules {
  const entries = children(configuration, 'jwt');
  if (entries.length > issuersMax) throw refusal([tooMany('jwt', entries.length, issuersMax)]);
  const errors: FieldError[] = [];
  const [urls, discoveryUrls] = [new Repeats(errors), new Repeats(errors)];
  const jwt = entries.map((entry, index) => {
    const field = `jwt[${index}]`;
    const ground = { issuer: child(entry, 'issuer'), ownIssuers };
    const issuer = issuerRules(ground, `${field}.issuer`, errors);
    const rules = { issuer, ...claimRules(entry, field, errors) };
    urls.isNew(issuer.url, `${field}.issuer.url`);
    if (issuer.discoveryUrl !== '')
      discoveryUrls.isNew(issuer.discoveryUrl, `${field}.issuer.discoveryURL`);
    return rules;
  });
  const anonymous = anonymousOf(child(configuration, 'anonymous'), errors);
  if (errors.length > 0) throw refusal(errors);
  return { jwt, anonymous };
}

const refusal = (errors: readonly FieldError[]): Error =>
  new Error(`invalid authentication configuration: ${linesOf(errors)}`);

function anonymousOf(
  given: JsonObject | undefined,
  errors: FieldError[],
): AnonymousRules | undefined {
  if (given === undefined) return undefined;
  const isEnabled = flag(given, 'enabled');
  const paths = children(given, 'conditions').map((condition) => text(condition, 'path'));
  if (!isEnabled && paths.length > 0)
    errors.push(
      invalid(
        'anonymous.conditions',
        paths.map((path) => ({ Path: path })),
        'enabled should be set to true when conditions are defined',
      ),
    );
  return { isEnabled, paths };
}
