// Validates the `paramKind`, `paramRef` and `variables` of admission policies and bindings.
import { isIdentifier } from '../../cel/parser/primary-parser.js';
import { isDns1035Label } from '../../apimachinery/validation/names.js';
import { type Fact, facts, list, required } from '../validation/validators.js';
import { asText, isSet, text } from '../validation/field-accessors.js';
import {
  dns1035Label,
  format,
  oneOf,
  subdomain,
  textThat,
} from '../validation/value-validators.js';
import { expression } from './webhook-configuration/match-conditions.js';

/** Accepts `v1` or `example.com/v1`. */
const apiVersion: Fact = (value, at) => {
  const [group = '', version, ...more] = asText(value).split('/');
  if (more.length > 0) {
    at.invalid('', asText(value), `unexpected GroupVersion string: ${asText(value)}`);
    return;
  }
  if (version === undefined) {
    dns1035Label(group, at);
    return;
  }
  subdomain(group, at);
  dns1035Label(version, at);
};

const kindName = format((kind) =>
  isDns1035Label(kind.toLowerCase()).map(
    (why) => `may have mixed case, but should otherwise match: ${why}`,
  ),
);

export const paramKind = { apiVersion: required(apiVersion), kind: required(kindName) };

export const variables = list(
  facts({
    name: required(
      'name is not specified',
      textThat(isIdentifier, 'must be a valid CEL identifier'),
    ),
    expression: expression('expression is not specified'),
  }),
);

export const paramRef = facts((reference, at) => {
  const isNamed = text(reference, 'name') !== '';
  if (isNamed && isSet(reference, 'selector'))
    for (const field of ['name', 'selector'])
      at.forbidden(field, 'name and selector are mutually exclusive');
  else if (!isNamed && !isSet(reference, 'selector'))
    at.required('', 'one of name or selector must be specified');
  at.check(
    'parameterNotFoundAction',
    reference['parameterNotFoundAction'],
    required(oneOf('Deny', 'Allow')),
  );
});
