// Validates an AuthenticationConfiguration and compiles its JWT authenticators and anonymous access
// settings. All errors are reported together.
import {
  getObject,
  getObjects,
  getBool,
  getString,
} from '../../../apimachinery/field-accessors.ts';
import {
  forbiddenField,
  invalid,
  formatFieldErrors,
  tooMany,
  type FieldError,
} from '../../../apimachinery/validation/field-error.ts';
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import { parseClaimRules, type ClaimRules } from './claim-mappings.ts';
import { parseIssuerConfig, type IssuerConfig } from './issuer-config.ts';
import { DuplicateChecker } from './duplicate-checker.ts';

export interface JwtRules extends ClaimRules {
  readonly issuer: IssuerConfig;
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

export const anonymousFlagConflictError = forbiddenField(
  'anonymous',
  '--anonymous-auth flag cannot be set when anonymous field is configured in authentication configuration file',
);
export const anonymousChangedError = forbiddenField(
  'anonymous',
  'changed from initial configuration file',
);

const maxIssuers = 64;

/**
 * @param ownIssuers The cluster's ServiceAccount issuers.
 * @throws Error that lists all validation errors.
 */
export function compileAuthenticationConfiguration(
  configuration: JsonObject,
  ownIssuers: readonly string[],
): AuthenticationRules {
  const entries = getObjects(configuration, 'jwt');
  if (entries.length > maxIssuers)
    throw invalidConfigurationError([tooMany('jwt', entries.length, maxIssuers)]);
  const errors: FieldError[] = [];
  const [urls, discoveryUrls] = [new DuplicateChecker(errors), new DuplicateChecker(errors)];
  const jwt = entries.map((entry, index) => {
    const field = `jwt[${index}]`;
    const context = { issuer: getObject(entry, 'issuer'), ownIssuers };
    const issuer = parseIssuerConfig(context, `${field}.issuer`, errors);
    const rules = { issuer, ...parseClaimRules(entry, field, errors) };
    // `isNew` records an error for a duplicate.
    urls.isNew(issuer.url, `${field}.issuer.url`);
    if (issuer.discoveryUrl !== '')
      discoveryUrls.isNew(issuer.discoveryUrl, `${field}.issuer.discoveryURL`);
    return rules;
  });
  const anonymous = parseAnonymous(getObject(configuration, 'anonymous'), errors);
  if (errors.length > 0) throw invalidConfigurationError(errors);
  return { jwt, anonymous };
}

const invalidConfigurationError = (errors: readonly FieldError[]): Error =>
  new Error(`invalid authentication configuration: ${formatFieldErrors(errors)}`);

function parseAnonymous(
  config: JsonObject | undefined,
  errors: FieldError[],
): AnonymousRules | undefined {
  if (config === undefined) return undefined;
  const isEnabled = getBool(config, 'enabled');
  const paths = getObjects(config, 'conditions').map((condition) => getString(condition, 'path'));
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
