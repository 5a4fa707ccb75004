// Validates the `paramKind`, `paramRef` and `variables` of admission policies and bindings.
import { stringOrEmpty } from '../../apimachinery/kube-object.ts';
import { isIdentifier } from '../../cel/parser/primary-parser.ts';
import { adviseKind, validateDns1035Label } from '../../apimachinery/validation/names.ts';
import {
  type FieldValidator,
  objectValidator,
  eachItem,
  mustBeNonEmpty,
} from '../validation/validators.ts';
import { isSet, getString } from '../../apimachinery/field-accessors.ts';
import {
  dns1035Label,
  stringFormat,
  oneOf,
  pathSegment,
  subdomain,
  stringWhere,
  labelSelector,
} from '../validation/value-validators.ts';
import { nonBlankExpression } from './webhook-configuration/match-conditions.ts';

/** Accepts `v1` or `example.com/v1`. */
const apiVersion: FieldValidator = (value, ctx) => {
  const [group = '', version, ...extraSegments] = stringOrEmpty(value).split('/');
  if (extraSegments.length > 0) {
    ctx.invalid(
      '',
      stringOrEmpty(value),
      `unexpected GroupVersion string: ${stringOrEmpty(value)}`,
    );
    return;
  }
  if (version === undefined) {
    dns1035Label(group, ctx);
    return;
  }
  if (group !== '') subdomain(group, ctx);
  if (version === '') ctx.invalid('', value, 'version must be specified');
  else dns1035Label(version, ctx);
};

const kindName = stringFormat(
  (kind) =>
    validateDns1035Label(kind.toLowerCase()).map(
      (detail) => `may have mixed case, but should otherwise match: ${detail}`,
    ),
  adviseKind,
);

export const paramKind = { apiVersion: mustBeNonEmpty(apiVersion), kind: mustBeNonEmpty(kindName) };

export const variables = eachItem(
  objectValidator({
    name: mustBeNonEmpty(
      'name is not specified',
      stringWhere(isIdentifier, 'must be a valid CEL identifier'),
    ),
    expression: nonBlankExpression('expression is not specified'),
  }),
);

export const paramRef = objectValidator((reference, ctx) => {
  const isNamed = getString(reference, 'name') !== '';
  if (isNamed && isSet(reference, 'selector'))
    for (const field of ['name', 'selector'])
      ctx.forbidden(field, 'name and selector are mutually exclusive');
  else if (!isNamed && !isSet(reference, 'selector'))
    ctx.required('', 'one of name or selector must be specified');
  ctx.check('selector', reference['selector'], labelSelector);
  if (isNamed) ctx.check('name', reference['name'], pathSegment);
  ctx.check(
    'parameterNotFoundAction',
    reference['parameterNotFoundAction'],
    mustBeNonEmpty(oneOf('Deny', 'Allow')),
  );
});
