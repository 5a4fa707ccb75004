// Validators shared by the Dynamic Resource Allocation (DRA) kinds: attribute and capacity names,
// pool names, tolerations and binding conditions.
import { stringOrEmpty } from '../../apimachinery/kube-object.ts';
import { validateCIdentifier, validateLongName } from '../../apimachinery/validation/names.ts';
import {
  allOf,
  type FieldValidator,
  objectValidator,
  eachItem,
  mustBeNonEmpty,
  type ObjectValidator,
  unique,
  eachKey,
  fromRelease,
  ifNonEmpty,
  reportLevelsUp,
  isRepeated,
} from '../validation/validators.ts';
import { isEmpty, getStrings } from '../../apimachinery/field-accessors.ts';
import {
  maxBytes,
  csiDriverName,
  stringFormat,
  maxItems,
  qualifiedName,
  subdomain,
  alwaysInvalid,
  labelValue,
  oneOf,
  stringWhere,
} from '../validation/value-validators.ts';
import { dependingOn } from '../validation/union-validators.ts';

const shortName = allOf(maxBytes(32), stringFormat(validateCIdentifier));

/**
 * Validates an attribute or capacity name: `memory` if it is specific to the driver, or
 * `example.com/memory` if several drivers share it.
 */
export const deviceAttributeName: FieldValidator = (value, ctx) => {
  const fullName = stringOrEmpty(value);
  if (fullName === '' && !ctx.release.hasRule(35)) {
    ctx.required('', 'name required');
    return;
  }
  const [name = '', domain, ...others] = fullName.split('/').reverse();
  // kube-apiserver does not validate a name with more than one slash.
  if (others.length > 0) return;
  const rejectEmpty = (part: string): void => {
    const detail = `the ${part} must not be empty`;
    if (ctx.release.hasRule(35)) ctx.invalid('', '', detail);
    else ctx.required('', detail);
  };
  if (domain === '') rejectEmpty('domain');
  // The domain has the format of a CSI driver name and is case-insensitive.
  else if (domain !== undefined) csiDriverName(domain, ctx);
  if (name === '' && domain !== undefined) rejectEmpty('name');
  else shortName(name, ctx);
};

const needsDomain = (detail: string): FieldValidator =>
  stringWhere((name) => name.includes('/'), detail);
const hasDomain = needsDomain(
  'a fully qualified name must be a domain and a name separated by a slash',
);

/** From 1.37 on, the domain must be in lower case. */
const lowerCaseAttributeName: FieldValidator = (value, ctx) => {
  const [name = '', domain, ...others] = stringOrEmpty(value).split('/').reverse();
  if (others.length > 0) return;
  if (domain === '') ctx.invalid('', '', 'prefix must not be empty');
  else if (domain !== undefined) {
    maxBytes(63)(domain, ctx);
    for (const detail of validateLongName(domain)) ctx.invalid('', domain, `prefix: ${detail}`);
  }
  if (name === '' && domain !== undefined) ctx.invalid('', '', 'name must not be empty');
  else shortName(name, ctx);
};

/** A constraint can span several drivers, so its attribute name must include a domain. */
export const constraintAttributeName = fromRelease(
  37,
  [lowerCaseAttributeName, hasDomain],
  fromRelease(
    35,
    [deviceAttributeName, hasDomain],
    [ifNonEmpty(needsDomain('must include a domain')), deviceAttributeName],
  ),
);

/** Validates the field that identifies a list item. From 1.35 on, the error names the item. */
export const uniqueKey = fromRelease(35, reportLevelsUp(1, unique), unique);

/** Like `uniqueKey`, for the lists whose error quotes the whole item from 1.37 on. */
export const uniqueItem =
  (key: string): ObjectValidator =>
  (item, ctx) => {
    if (!ctx.release.hasRule(37)) ctx.check(key, item[key], uniqueKey);
    else if (isRepeated(item[key], ctx)) ctx.duplicate('', item);
  };

/** Validates the keys of a map. From 1.36 on, an error names the map instead of the entry. */
export const mapKeys = (key: FieldValidator): FieldValidator =>
  fromRelease(36, eachKey(reportLevelsUp(1, key)), eachKey(key));

const tolerationEffect = fromRelease(
  35,
  oneOf('NoExecute', 'NoSchedule', 'None'),
  oneOf('NoExecute', 'NoSchedule'),
);

export const deviceTolerations = eachItem(
  objectValidator(
    { key: ifNonEmpty(qualifiedName), effect: ifNonEmpty(tolerationEffect) },
    dependingOn('operator', {
      Exists: { value: ifNonEmpty(alwaysInvalid('must be empty for operator `Exists`')) },
      Equal: { value: labelValue },
      otherwise: { operator: oneOf('Equal', 'Exists') },
    }),
  ),
);

/**
 * A pool name consists of DNS subdomains separated by slashes, so that a driver can prefix it with
 * the node name.
 */
export const poolName: FieldValidator = mustBeNonEmpty(maxBytes(253), (name, ctx) => {
  for (const segment of stringOrEmpty(name).split('/')) subdomain(segment, ctx);
});

const conditions = [maxItems(4), eachItem([qualifiedName, unique])] as const;

const checkConditions: ObjectValidator = (device, ctx) => {
  const successConditions = getStrings(device, 'bindingConditions');
  const failureConditions = getStrings(device, 'bindingFailureConditions');
  ctx.each('bindingFailureConditions', failureConditions, (condition, ctx) => {
    if (successConditions.includes(condition))
      ctx.invalid(
        '',
        condition,
        'bindingFailureConditions must not overlap with bindingConditions',
      );
  });
  for (const [field, other] of [
    ['bindingConditions', 'bindingFailureConditions'],
    ['bindingFailureConditions', 'bindingConditions'],
  ] as const)
    if (isEmpty(device[field]) && !isEmpty(device[other]))
      ctx.invalid(field, null, `${field} are required to use ${other}`);
};

/**
 * Validates the conditions that a Pod waits for before it is bound, and those that fail the
 * binding.
 */
export const bindingConditions = objectValidator(
  { bindingConditions: conditions, bindingFailureConditions: conditions },
  checkConditions,
);
