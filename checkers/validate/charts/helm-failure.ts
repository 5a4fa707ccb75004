// Explains why `helm template` has failed. Helm's errors have no codes, so this searches their
// text. The comment of each pattern shows a message of Helm 3 or 4 that it matches.
import { basename, join } from 'node:path';
import { isEmpty } from '../../../apiserver/apimachinery/field-accessors.js';
import { isJsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import {
  hasPlaceholder,
  isSamePath,
  isWithin,
  type FieldPath,
} from '../../../client/diagnostics/problem.js';
import { abbreviate, findMisspelled } from '../../../client/diagnostics/wording.js';
import { dependenciesOf } from '../../repository/helm/chart-dependencies.js';
import { deliberateFailure } from '../../repository/helm/helm-output.js';
import { isTemplateFile, TemplateFiles } from '../../repository/helm/template-files.js';
import { NotRendered } from '../../repository/model/not-rendered.js';
import type { HelmRun } from '../../repository/model/rendering.js';
import type { SourceFiles } from '../../repository/files/source-files.js';
import { fieldAt, readText, type SourceField } from '../../repository/files/source-files.js';
import { realPathOf } from '../survey.js';
import { isUnknown, type CaseValues } from './case-values.js';
import { TemplateText, textOf, type TemplateLine } from './template-text.js';

export type Explanation =
  | { readonly type: 'not-rendered'; readonly reason: NotRendered }
  /** A template's output is not valid YAML. The caller checks that output for a better message. */
  | { readonly type: 'bad-output'; readonly file: string; readonly message: string }
  /** A file of values does not parse. */
  | { readonly type: 'bad-values'; readonly content: SourceField }
  | {
      readonly type: 'failed';
      readonly message: string;
      readonly line?: TemplateLine | undefined;
      readonly at?: SourceField | undefined;
      /** Whether the chart asks for a value that the case lacks. */
      readonly lacksValue?: boolean;
      /** Whether a default has another type than the template expects, which other values could fix. */
      readonly hasWrongType?: boolean;
      /** Whether the template reads a missing key that resembles one of the values. */
      readonly isMisspelled?: boolean;
    };

const maxMessageLength = 300;

/** `chart requires kubeVersion: <1.20 which is incompatible with Kubernetes v1.36.0` */
const otherRelease = /^chart requires kubeVersion: (.*) which/;
/** `unknown flag: --skip-schema-validation` */
const oldHelm = /^unknown flag: (\S+)/;
/** `YAML parse error on web/templates/a.yaml: error converting YAML to JSON: …` */
const badOutput = /^YAML parse error on (\S+): (.*)/s;
/** `validation: chart.metadata.version "x" is invalid` */
const badMetadata = /chart\.metadata\.(\w+)/;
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
  const text = error.replace(/\s*Use --debug flag.*/s, '');
  const [, range] = otherRelease.exec(text) ?? [];
  if (range !== undefined)
    return notRendered(`it needs Kubernetes ${range}; use --kubernetes-version`);
  const [, flag] = oldHelm.exec(text) ?? [];
  if (flag !== undefined) return notRendered(`this version of Helm lacks ${flag}`);

  const chartFile = files.documentsOf(realPathOf(join(run.chart, 'Chart.yaml')));
  const unparsable = [...chartFile, ...values.files].find(({ document }) => document.error);
  if (unparsable !== undefined) return { type: 'bad-values', content: unparsable };
  const notMap = values.files.find(({ value }) => !isJsonObject(value ?? {}));
  if (notMap !== undefined)
    return {
      type: 'failed',
      message: 'a values file must be a map of "key: value" lines',
      at: notMap,
    };
  const templates = new TemplateFiles(run.chart);
  const [, template = '', reason = ''] = badOutput.exec(text) ?? [];
  const file = templates.locate(template)?.file;
  if (reason !== '' && file !== undefined)
    return { type: 'bad-output', file: realPathOf(file), message: toMessage(reason) };
  if (text.startsWith("values don't meet")) return explainSchemaFailure(text, values);

  const positions = [...text.matchAll(templatePosition)];
  const [, name = '', number] =
    (text.includes(deliberateFailure) ? positions[0] : positions.at(-1)) ?? [];
  const position = templates.locate(name);
  if (name !== '' && isTemplateFile(position)) {
    const line = new TemplateText(realPathOf(position.file), readText(position.file)).at(
      Number(number),
    );
    return explainTemplateFailure(text, line, values);
  }
  const [, field] = badMetadata.exec(text) ?? [];
  const at = chartFile[0] && fieldAt(chartFile[0], ...(field === undefined ? [] : [field]));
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

function explainSchemaFailure(text: string, values: CaseValues): Explanation {
  const complaints = Array.from(
    text.matchAll(schemaComplaint),
    ([, pointer, dotted = '', reason = '']) => {
      const keys =
        pointer?.split('/').slice(1) ?? dotted.replace('(root)', '').split('.').filter(Boolean);
      const extra = /additional propert\w+ '?([^\s',]+)/i.exec(reason)?.[1];
      const path: FieldPath = [
        ...keys.map((key) => (/^\d+$/.test(key) ? Number(key) : key)),
        ...(extra ? [extra] : []),
      ];
      const isEmptyValue = path.length > 0 && isEmpty(values.find(path)?.value ?? null);
      return { path, reason, isMissing: missingInSchema.test(reason) || (isEmptyValue && !extra) };
    },
  );
  const first = complaints.find(({ isMissing }) => !isMissing) ?? complaints[0];
  if (first === undefined) return { type: 'failed', message: toMessage(text) };
  const { path, reason, isMissing } = first;
  // The schema of a subchart names a value without the subchart's key.
  const value = values.find(path) ?? values.list().find((it) => isSamePath(it.path.slice(1), path));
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

/** Whether an action fails whatever the values are, as `.Releas.Name` does, or `.Values` inside `range`. */
export function missesBuiltInObject(error: string, values?: CaseValues): boolean {
  const keys =
    /^\$?((?:\.\w+)+)$/
      .exec(failedAction.exec(error)?.[1] ?? '')?.[1]
      ?.split('.')
      .slice(1) ?? [];
  const [, ofNil, ofOtherType = ''] = failedMember.exec(error) ?? [];
  if (ofNil === undefined) return builtInObjects.includes(ofOtherType);
  const nilIndex = keys.lastIndexOf(ofNil) - 1;
  const name = keys[nilIndex] ?? '';
  if (keys.slice(0, nilIndex).includes('Values')) return false;
  if (builtInObjects.includes(name)) return true;
  if (nilIndex !== 0 || findMisspelled(name, builtInObjects) === undefined) return false;
  // Inside a `with`, `.values` or `.release` may be an ordinary key, so it needs a further sign of
  // a typo.
  return /^[A-Z]/.test(name) || /^[A-Z]/.test(ofNil) || values?.find([ofNil]) !== undefined;
}

/** Whether an error may come from the absence of another chart, with its helpers and defaults. */
export function mayNeedOtherChart(error: string, chart: string): boolean {
  // By convention, the name of a helper starts with that of its chart.
  if (unknownHelper.test(error)) return !error.includes(`template "${basename(chart)}.`);
  if (!missingInTemplate.test(error) || missesBuiltInObject(error)) return false;
  const [, key] = /^\$?\.values\.(\w+)/i.exec(failedAction.exec(error)?.[1] ?? '') ?? [];
  if (key === undefined || key === 'global') return true;
  return dependenciesOf(chart).some((it) => it.importsValues || key === (it.alias || it.name));
}

function explainTemplateFailure(text: string, line: TemplateLine, values: CaseValues): Explanation {
  const reason = text
    .replace(failedAction, '$1: ')
    .replace(/^(?:parse|execution) error at \S+ /, '');
  const failure = { type: 'failed', message: toMessage(reason), line } as const;
  if (text.includes('parse error at')) return failure;
  if (missesBuiltInObject(text, values)) {
    // The message names the caller, because the usual mistake is to pass `.` to a helper instead of
    // `$`.
    const [caller, helper] = Array.from(text.matchAll(templatePosition), ([it]) => basename(it));
    if (caller === undefined || helper === undefined) return failure;
    return { ...failure, message: `${failure.message}, in a call from ${caller}` };
  }
  // Without a cluster, `lookup` finds nothing.
  const usesLookup = line.template.lines.some((it) => /\{\{.*\blookup\b/.test(it));
  const paths = values.listPathsIn(
    `${failedAction.exec(text)?.[1] ?? ''} ${textOf(line)}`,
    line.template,
  );
  const isDeliberate = text.includes(deliberateFailure);
  const isMissing = isDeliberate || missingInTemplate.test(reason);
  if (usesLookup && isMissing && paths.length === 0)
    return notRendered('it looks up objects in a cluster');
  // A `fail` on a line of its own may depend on any value.
  const read =
    isDeliberate && paths.length === 0 ? values.list() : paths.map((it) => values.find(it));
  if (read.some(isUnknown)) return notRendered('it fails with a value that is unknown');

  const retyped = paths.map((path) => values.findRetyped(path)).find((it) => it !== undefined);
  if (retyped !== undefined) {
    // A key with nothing below it, such as `image:`, deletes the whole map of the defaults.
    const byDefault = values.find(retyped.path, { isDefault: true })?.value;
    const deletesMap = isJsonObject(byDefault) && !isEmpty(byDefault);
    const lacksValue = isMissing && retyped.value === null && !deletesMap;
    return { ...failure, at: retyped.locate(), lacksValue };
  }
  const intended = paths.map((path) => values.findIntended(path)).find((it) => it !== undefined);
  if (intended !== undefined && !isDeliberate) {
    // The typo is in the values if the template repeats its own spelling, and never uses theirs.
    const uses = line.template.lines.flatMap((it) => values.listPathsIn(it, line.template));
    const isValueUsed = uses.some((path) => isWithin(path, intended.path));
    const isRepeated =
      uses.filter((path) => values.findIntended(path)?.path.join() === intended.path.join())
        .length > 1;
    return {
      ...failure,
      at: isRepeated && !isValueUsed ? intended.locate() : undefined,
      isMisspelled: isMissing,
    };
  }
  const given = paths.map((path) => values.find(path)).find((it) => it?.isDefault === false);
  const hasWrongType = given === undefined && read.some(Boolean) && typeMismatch.test(reason);
  return {
    ...failure,
    at: isDeliberate ? given?.locate() : undefined,
    lacksValue: isMissing,
    hasWrongType,
  };
}
