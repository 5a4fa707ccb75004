// Explains why `helm template` has failed. The input is Helm's error text and the values with which
// it ran. The result is an `Explanation`, which says where the cause is, and whether further values
// could avoid the failure. chart-failures.ts turns it into a finding.
//
// For example, a nil pointer error at `.Values.image.tag` is explained with the template's line,
// and with `lacksValue` if no values file has `image`.
//
// Helm's errors have no codes, so this file searches their text. The comment of each pattern shows
// a message of Helm 3 or 4 that it matches.
import { basename, join } from 'node:path';
import { isEmpty } from '../../../apiserver/apimachinery/field-accessors.ts';
import { isJsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import {
  hasPlaceholder,
  isSamePath,
  isWithin,
  type FieldPath,
} from '../../../client/diagnostics/problem.ts';
import { abbreviate, findMisspelled } from '../../../client/diagnostics/wording.ts';
import { dependenciesOf } from '../../repository/helm/chart-dependencies.ts';
import { withoutAddedSuffix } from '../../repository/helm/dependencies.ts';
import { deliberateFailure } from '../../repository/helm/helm-output.ts';
import { isTemplateFile, TemplateFiles } from '../../repository/helm/template-files.ts';
import { NotRendered } from '../../repository/model/not-rendered.ts';
import type { HelmRun } from '../../repository/model/rendering.ts';
import type { SourceFiles } from '../../repository/files/source-files.ts';
import { fieldAt, readText, type SourceField } from '../../repository/files/source-files.ts';
import { realPathOf } from '../survey.ts';
import { isUnknown, type CaseValues, type ChartValue } from './case-values.ts';
import { TemplateText, textOf, type TemplateLine } from './template-text.ts';

export type Explanation =
  /** The failure shows no mistake, as when Helm is too old, so the chart is left unchecked. */
  | { readonly type: 'not-rendered'; readonly reason: NotRendered }
  /** A template's output is not valid YAML. The caller checks that output for a better message. */
  | { readonly type: 'bad-output'; readonly file: string; readonly message: string }
  /** A values file or Chart.yaml is not valid YAML. */
  | { readonly type: 'bad-values'; readonly content: SourceField }
  | Failure;

/** Any other failure, such as that of a template or of values.schema.json. */
export interface Failure {
  readonly type: 'failed';
  readonly message: string;
  /** The line of the template that has failed. */
  readonly line?: TemplateLine | undefined;
  /** The value, or the field of Chart.yaml, that causes the failure. */
  readonly at?: SourceField | undefined;
  /** Whether the chart needs a value that was not given. */
  readonly lacksValue?: boolean;
  /** Whether a default has another type than the template expects. Other values could fix that. */
  readonly hasWrongType?: boolean;
  /** Whether the template reads a missing key that resembles one of the values. */
  readonly isMisspelled?: boolean;
}

const maxMessageLength = 300;

/** `chart requires kubeVersion: <1.20 which is incompatible with Kubernetes v1.36.0` */
const unsupportedKubeVersion = /^chart requires kubeVersion: (.*) which/;
/** `unknown flag: --skip-schema-validation` */
const oldHelm = /^unknown flag: (\S+)/;
/** `YAML parse error on web/templates/a.yaml: error converting YAML to JSON: …` */
const badOutput = /^YAML parse error on (\S+): (.*)/s;
/** `validation: chart.metadata.version "x" is invalid` */
const badMetadata = /chart\.metadata\.(\w+)/;
/** `error unpacking subchart db in web: validation: chart.metadata.version is required` */
const unloadableSubchart = /^error unpacking subchart (\S+) in \S+ validation: /;
/** `- at '/image/tag': got string, want number`, or before Helm 3.18 `- image.tag: Invalid type. …` */
const schemaComplaint = /^ *- (?:at '([^']*)'|(\S+)): (?!validation failed|'\w+' failed)(.*)/gm;
/** `missing property 'host'`, `host is required`, or `minLength: got 0, want 1` */
const missingInSchema =
  /^missing propert| is required$|^minLength: got 0|^minItems: got 0|got null|given: null|length must be greater/;
/** `web/templates/a.yaml:17:18`. An `include` adds a position for each helper, the innermost last. */
const templatePosition = /([^\s("]+\/templates\/[^\s:)"]+):(\d+)/g;
/** `executing "web/templates/a.yaml" at <.Values.image.tag>: nil pointer evaluating interface {}.tag` */
const failedAction = /^.*executing "[^"]*" at <(.*?)>:\s+/s;
/** `nil pointer evaluating …`, `invalid value; expected string`, or `len of nil pointer` */
const missingInTemplate = /\bnil\b|invalid value; expected|expected \w+; got interface|zero Value/;

/** `error calling eq: incompatible types for comparison`, or `wrong type for value; expected string; got bool` */
const typeMismatch = /incompatible types for comparison|wrong type for value/;

export function explainHelmFailure(
  error: string,
  run: HelmRun,
  values: CaseValues,
  files: SourceFiles,
): Explanation {
  const text = withoutAddedSuffix(error).replace(/\s*Use --debug flag.*/s, '');
  const [, range] = unsupportedKubeVersion.exec(text) ?? [];
  if (range !== undefined)
    return notRendered(`it needs Kubernetes ${range}; use --kubernetes-version`);
  const [, flag] = oldHelm.exec(text) ?? [];
  if (flag !== undefined) return notRendered(`this version of Helm lacks ${flag}`);

  const chartFile = files.documentsOf(realPathOf(join(run.chart, 'Chart.yaml')));
  const unparsable = [...chartFile, ...values.files].find(({ document }) => document.error);
  if (unparsable !== undefined) return { type: 'bad-values', content: unparsable };
  const nonMap = values.files.find(({ value }) => !isJsonObject(value ?? {}));
  if (nonMap !== undefined)
    return {
      type: 'failed',
      message: 'a values file must be a map of "key: value" lines',
      at: nonMap,
    };

  const templates = new TemplateFiles(run.chart);
  const [, templateName = '', reason = ''] = badOutput.exec(text) ?? [];
  const file = templates.locate(templateName)?.file;
  if (reason !== '' && file !== undefined)
    return { type: 'bad-output', file: realPathOf(file), message: toMessage(reason) };
  if (text.startsWith("values don't meet")) return explainSchemaFailure(text, values);

  const line = findFailedLine(text, templates);
  if (line !== undefined) return explainTemplateFailure(text, line, values);
  const subchart = unloadableSubchart.exec(text)?.[1];
  const position = subchart ? templates.locate(`chart/charts/${subchart}/Chart.yaml`) : undefined;
  const [content] = isTemplateFile(position) ? files.documentsOf(realPathOf(position.file)) : [];
  return explainAtChartFile(text, content ?? chartFile[0]);
}

/**
 * Returns the template line that an error names, or undefined for a template in an archive.
 * - Usually that is the error's last position, which is in the innermost helper.
 * - For a deliberate failure (a call of `fail` or `required`), it is the first position. Any later
 *   one is part of the chart's own message.
 */
function findFailedLine(text: string, templates: TemplateFiles): TemplateLine | undefined {
  const positions = [...text.matchAll(templatePosition)];
  const [, name = '', lineNumber] =
    (text.includes(deliberateFailure) ? positions[0] : positions.at(-1)) ?? [];
  const located = templates.locate(name);
  if (name === '' || !isTemplateFile(located)) return undefined;
  const template = new TemplateText(realPathOf(located.file), readText(located.file));
  return template.at(Number(lineNumber));
}

/** Explains a failure without a known template line: at a field of Chart.yaml, or at its start. */
function explainAtChartFile(text: string, chartFile: SourceField | undefined): Explanation {
  const [, field] = badMetadata.exec(text) ?? [];
  const at = chartFile && fieldAt(chartFile, ...(field === undefined ? [] : [field]));
  // A pipeline fills in a field such as `version: ${VERSION}` before Helm runs.
  if (hasPlaceholder(at?.value))
    return notRendered(`the ${field ?? ''} in its Chart.yaml is a variable`);
  const lacksValue = text.includes(deliberateFailure) || missingInTemplate.test(text);
  return { type: 'failed', message: toMessage(text), at, lacksValue };
}

const notRendered = (reason: string): Explanation => ({
  type: 'not-rendered',
  reason: new NotRendered(reason),
});

const toMessage = (text: string): string =>
  `helm fails: ${abbreviate(text.replaceAll(/\s+/g, ' ').trim(), maxMessageLength)}`;

/** One line of Helm's list of the values that values.schema.json rejects. */
interface SchemaComplaint {
  readonly path: FieldPath;
  readonly reason: string;
  /** Whether the value is only missing or empty, so that another values file could supply it. */
  readonly isMissing: boolean;
}

function parseSchemaComplaints(text: string, values: CaseValues): SchemaComplaint[] {
  return Array.from(text.matchAll(schemaComplaint), ([, pointer, dotted = '', reason = '']) => {
    const keys =
      pointer?.split('/').slice(1) ?? dotted.replace('(root)', '').split('.').filter(Boolean);
    // For `additional properties 'tga' not allowed`, Helm's path ends at the map, so `tga` is
    // added.
    const forbiddenKey = /additional propert\w+ '?([^\s',]+)/i.exec(reason)?.[1];
    const path: FieldPath = [
      ...keys.map((key) => (/^\d+$/.test(key) ? Number(key) : key)),
      ...(forbiddenKey ? [forbiddenKey] : []),
    ];
    const isEmptyValue = path.length > 0 && isEmpty(values.find(path)?.value ?? null);
    const isMissing = missingInSchema.test(reason) || (isEmptyValue && !forbiddenKey);
    return { path, reason, isMissing };
  });
}

function explainSchemaFailure(text: string, values: CaseValues): Explanation {
  const complaints = parseSchemaComplaints(text, values);
  // A wrong value is reported before a missing one, because the caller may excuse a missing one.
  const complaint = complaints.find(({ isMissing }) => !isMissing) ?? complaints[0];
  if (complaint === undefined) return { type: 'failed', message: toMessage(text) };
  const { path, reason, isMissing } = complaint;
  // The schema of a subchart names a value without the subchart's key.
  const value = values.find(path) ?? values.list().find((it) => isSamePath(it.path.slice(1), path));
  // A value is unknown if it has a placeholder such as `${NAME}`, which may become valid.
  if (isUnknown(value)) return notRendered('a value that its schema checks is unknown');
  const message = toMessage(
    `values.schema.json rejects ${path.join('.') || 'the values'}: ${reason}`,
  );
  return { type: 'failed', message, at: value?.locate(), lacksValue: isMissing };
}

const builtInObjects = [
  'Values',
  'Release',
  'Chart',
  'Capabilities',
  'Template',
  'Files',
  'Subcharts',
];

/** `nil pointer evaluating interface {}.image`, or `can't evaluate field Values in type string` */
const failedMember =
  /nil pointer evaluating interface \{\}\.(\w+)|can't evaluate field (\w+) in type/;
/** `template: no template "web.name" associated with template "gotpl"`, or `template "web.name" not defined` */
export const unknownHelper = /no template "|template "[^"]*" not defined/;

/**
 * Whether an action fails because it reads one of Helm's built-in objects wrongly. No values can
 * correct such a failure. The name may be misspelled, as in `.Releas.Name`. Or `.` may not be the
 * top-level context, as for `.Values.a` inside a `range`.
 */
export function missesBuiltInObject(error: string, values?: CaseValues): boolean {
  const [, memberOfNil, memberOfOtherType = ''] = failedMember.exec(error) ?? [];
  if (memberOfNil === undefined) return builtInObjects.includes(memberOfOtherType);

  // For `.Releas.Name`, `keys` is `['Releas', 'Name']`. Helm reports `Name` as `memberOfNil`, so
  // `nilKey` is the key before it, `Releas`.
  const chain = /^\$?((?:\.\w+)+)$/.exec(failedActionOf(error))?.[1];
  const keys = chain?.split('.').slice(1) ?? [];
  const nilIndex = keys.lastIndexOf(memberOfNil) - 1;
  const nilKey = keys[nilIndex] ?? '';
  const isBelowValues = keys.slice(0, nilIndex).includes('Values');
  // In `.Values.a.b`, the nil key `a` is a missing value, and `.Values` itself was found.
  if (isBelowValues) return false;
  if (builtInObjects.includes(nilKey)) return true;
  const resemblesBuiltIn = nilIndex === 0 && findMisspelled(nilKey, builtInObjects) !== undefined;
  if (!resemblesBuiltIn) return false;
  // Inside a `with`, `.values` or `.release` may be an ordinary key. So a typo needs a further
  // sign: a capital letter, as in `.release.Name`, or a top-level value, as in `.values.image`.
  const hasCapital = /^[A-Z]/.test(nilKey) || /^[A-Z]/.test(memberOfNil);
  return hasCapital || values?.find([memberOfNil]) !== undefined;
}

/** Returns the expression at which a template has failed, such as `.Values.image.tag`, or ''. */
const failedActionOf = (error: string): string => failedAction.exec(error)?.[1] ?? '';

/**
 * Whether an error may come from the absence of a dependency or a parent chart, which would supply
 * helpers and values.
 */
export function mayNeedOtherChart(error: string, chart: string): boolean {
  // The chart `web` must define `web.labels` itself, because by convention a helper's name starts
  // with the name of its chart.
  if (unknownHelper.test(error)) return !error.includes(`template "${basename(chart)}.`);
  if (!missingInTemplate.test(error) || missesBuiltInObject(error)) return false;
  // `topKey` is `redis` for `.Values.redis.port`, and unknown for an action such as `$db.port`.
  // Another chart can supply `global`, the values below its name, or any value with
  // `import-values`.
  const [, topKey] = /^\$?\.values\.(\w+)/i.exec(failedActionOf(error)) ?? [];
  if (topKey === undefined || topKey === 'global') return true;
  return dependenciesOf(chart).some((it) => it.importsValues || topKey === (it.alias || it.name));
}

/** Explains a failure at a line of a template, and looks for a value that causes it. */
function explainTemplateFailure(text: string, line: TemplateLine, values: CaseValues): Explanation {
  const reason = text
    .replace(failedAction, '$1: ')
    .replace(/^(?:parse|execution) error at \S+ /, '');
  const failure: Failure = { type: 'failed', message: toMessage(reason), line };
  // These two failures are mistakes of the template, whatever the values are.
  if (text.includes('parse error at')) return failure;
  if (missesBuiltInObject(text, values)) return withCaller(failure, text);

  const paths = values.listPathsIn(`${failedActionOf(text)} ${textOf(line)}`, line.template);
  const isDeliberate = text.includes(deliberateFailure);
  const isMissing = isDeliberate || missingInTemplate.test(reason);
  // If the line reads no value, the likely cause is a `lookup`, which finds nothing without a
  // cluster.
  const usesLookup = line.template.lines.some((it) => /\{\{.*\blookup\b/.test(it));
  if (usesLookup && isMissing && paths.length === 0)
    return notRendered('it looks up objects in a cluster');
  // A `fail` on a line of its own may depend on any value, through the `if` around it.
  const readValues =
    isDeliberate && paths.length === 0 ? values.list() : paths.map((it) => values.find(it));
  // A value with a placeholder such as `${NAME}` may work once it is filled in.
  if (readValues.some(isUnknown)) return notRendered('it fails with a value that is unknown');

  // The first suspect is a value of the wrong type, such as `image: nginx` for `.Values.image.tag`.
  const retyped = paths.map((path) => values.findRetyped(path)).find((it) => it !== undefined);
  if (retyped !== undefined) {
    // A null, such as `image:` with nothing below it, counts as a value that was not given. The
    // exception is a null that deletes a non-empty map of the defaults, which is a mistake.
    const defaultValue = values.find(retyped.path, { isDefault: true })?.value;
    const deletesMap = isJsonObject(defaultValue) && !isEmpty(defaultValue);
    const lacksValue = isMissing && retyped.value === null && !deletesMap;
    return { ...failure, at: retyped.locate(), lacksValue };
  }

  // The next is a typo: the template reads `imgae` and the values have `image`, or the reverse. A
  // deliberate failure is not taken for a typo, because the chart's author expects that key to be
  // missing at times.
  const similar = paths.map((path) => values.findIntended(path)).find((it) => it !== undefined);
  if (similar !== undefined && !isDeliberate) {
    const at = isTypoInValues(similar, line.template, values) ? similar.locate() : undefined;
    return { ...failure, at, isMisspelled: isMissing };
  }

  // Otherwise the template is reported, unless `fail` or `required` rejects a value of the user.
  const given = paths.map((path) => values.find(path)).find((it) => it?.isDefault === false);
  const readsOnlyDefaults = given === undefined && readValues.some((it) => it !== undefined);
  return {
    ...failure,
    at: isDeliberate ? given?.locate() : undefined,
    lacksValue: isMissing,
    hasWrongType: readsOnlyDefaults && typeMismatch.test(reason),
  };
}

/**
 * If a helper has failed, adds the position of its caller to the message. The usual mistake is
 * there: the caller passes `.` instead of `$`.
 */
function withCaller(failure: Failure, text: string): Failure {
  const [caller, helper] = Array.from(text.matchAll(templatePosition), ([it]) => basename(it));
  if (caller === undefined || helper === undefined) return failure;
  return { ...failure, message: `${failure.message}, in a call from ${caller}` };
}

/**
 * Whether a typo is in the values rather than in the template. If the values have `imgae`, they are
 * at fault when the template reads `image` more than once, and never reads `imgae`.
 */
function isTypoInValues(value: ChartValue, template: TemplateText, values: CaseValues): boolean {
  const readPaths = template.lines.flatMap((it) => values.listPathsIn(it, template));
  const withValuesSpelling = readPaths.filter((path) => isWithin(path, value.path));
  const withOtherSpelling = readPaths.filter(
    (path) => values.findIntended(path)?.path.join() === value.path.join(),
  );
  return withOtherSpelling.length > 1 && withValuesSpelling.length === 0;
}
