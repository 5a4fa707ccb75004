// Builds label matchers from a query string or a LabelSelector object, and validates the latter.
import { compareAscending } from '../../../runtime/collections/compare.ts';
import { ownValue } from '../json/json.ts';
import {
  required,
  invalid,
  maxFieldErrors,
  type FieldError,
  forbiddenField,
} from '../validation/field-error.ts';
import { isJsonObject, stringOrEmpty, type Json } from '../kube-object.ts';
import { createLabelMatcher } from './label-matcher.ts';
import { validateLabelValue, validateQualifiedName } from '../validation/names.ts';
import {
  parseRequirements,
  type SelectorOptions,
  type LabelOperator,
  type LabelRequirement,
} from './label-selector-parser.ts';

export type { LabelOperator, LabelRequirement } from './label-selector-parser.ts';
import { validateLabels } from '../validation/object-meta.ts';
import { asStringMap } from '../field-accessors.ts';

type Labels = Readonly<Record<string, string>> | undefined;

export interface LabelSelector {
  readonly requirements: readonly LabelRequirement[];
  matches(labels: Labels): boolean;
  /** Whether the selector matches everything. */
  readonly empty: boolean;
  /** As `status.selector` of a Scale prints it: `app=web,tier in (a,b)`, sorted by key. */
  readonly text: string;
}

const matchEverything: LabelSelector = {
  requirements: [],
  matches: () => true,
  empty: true,
  text: '',
};
const matchNothing: LabelSelector = {
  requirements: [],
  matches: () => false,
  empty: false,
  text: '',
};

export function parseLabelSelector(text: string, options?: SelectorOptions): LabelSelector {
  if (text.trim() === '') return matchEverything;
  return createSelector(parseRequirements(text, options));
}

const jsonOperators: Readonly<Record<string, LabelOperator>> = {
  In: 'in',
  NotIn: 'notin',
  Exists: 'exists',
  DoesNotExist: '!',
};

/**
 * A selector from a LabelSelector field (or a plain label map, as Services and ReplicationControllers have, given
 * as `{matchLabels}`). Absent selects nothing, `{}` everything. Assumes validateLabelSelector was passed.
 */
export function labelSelectorFrom(selector: Json | undefined): LabelSelector {
  if (!isJsonObject(selector)) return matchNothing;
  const requirements: LabelRequirement[] = [];
  const { matchLabels, matchExpressions } = selector;
  if (isJsonObject(matchLabels)) {
    for (const [key, value] of Object.entries(matchLabels))
      if (typeof value === 'string') requirements.push({ key, operator: '=', values: [value] });
  }
  if (Array.isArray(matchExpressions)) {
    for (const expression of matchExpressions) {
      if (!isJsonObject(expression)) return matchNothing;
      const { key, operator, values } = expression;
      const labelOperator =
        typeof operator === 'string' ? ownValue(jsonOperators, operator) : undefined;
      if (typeof key !== 'string' || labelOperator === undefined) return matchNothing;
      requirements.push({ key, operator: labelOperator, values: toStrings(values) });
    }
  }
  return createSelector(requirements);
}

const toStrings = (values: Json | undefined): string[] =>
  Array.isArray(values) ? values.filter((value) => typeof value === 'string') : [];

export function validateLabelSelector(selector: Json | undefined, field: string): FieldError[] {
  if (!isJsonObject(selector)) return [];
  const errors: FieldError[] = [];
  const { matchLabels, matchExpressions } = selector;
  errors.push(...validateLabels(asStringMap(matchLabels), `${field}.matchLabels`));
  if (Array.isArray(matchExpressions)) {
    for (const [index, expression] of matchExpressions.entries()) {
      if (errors.length >= maxFieldErrors) break;
      errors.push(...validateRequirement(expression, `${field}.matchExpressions[${index}]`));
    }
  }
  return errors;
}

/** Validates one entry of `matchExpressions`. */
export function validateRequirement(expression: Json, field: string): FieldError[] {
  if (!isJsonObject(expression)) return [];
  const { key, operator, values } = expression;
  const strings = toStrings(values);
  const errors: FieldError[] = [];
  if (operator === 'In' || operator === 'NotIn') {
    if (strings.length === 0)
      errors.push(
        required(`${field}.values`, "must be specified when `operator` is 'In' or 'NotIn'"),
      );
  } else if (operator === 'Exists' || operator === 'DoesNotExist') {
    const detail = "may not be specified when `operator` is 'Exists' or 'DoesNotExist'";
    if (strings.length > 0)
      errors.push(forbiddenField(`${field}.values`, detail, { reads: ['operator'] }));
  } else {
    errors.push(invalid(`${field}.operator`, operator ?? '', 'not a valid selector operator'));
  }
  const keyText = stringOrEmpty(key);
  for (const detail of validateQualifiedName(keyText))
    errors.push(invalid(`${field}.key`, keyText, detail, validateQualifiedName.advise?.(keyText)));
  for (const [index, value] of strings.entries()) {
    if (errors.length >= maxFieldErrors) break;
    for (const detail of validateLabelValue(value))
      errors.push(
        invalid(`${field}.values[${index}]`, value, detail, validateLabelValue.advise?.(value)),
      );
  }
  return errors;
}

function createSelector(requirements: readonly LabelRequirement[]): LabelSelector {
  if (requirements.length === 0) return matchEverything;
  const matches = createLabelMatcher(requirements);
  return {
    requirements,
    matches: (labels) => matches(labels ?? noLabels),
    empty: false,
    get text() {
      return [...requirements]
        .sort((a, b) => compareAscending(a.key, b.key))
        .map(formatRequirement)
        .join(',');
    },
  };
}

const noLabels: Readonly<Record<string, string>> = {};

function formatRequirement({ key, operator, values }: LabelRequirement): string {
  switch (operator) {
    case '=':
    case '!=':
      return `${key}${operator}${values[0] ?? ''}`;
    case 'in':
    case 'notin':
      return `${key} ${operator} (${[...values].sort().join(',')})`;
    case 'exists':
      return key;
    case '!':
      return `!${key}`;
    case 'gt':
      return `${key}>${values[0] ?? ''}`;
    case 'lt':
      return `${key}<${values[0] ?? ''}`;
  }
}
