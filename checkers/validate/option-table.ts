// The options of `validate`. Each row defines a library option and its flag, such as `eachValues`
// and `--each-values`: `type` is what the library accepts, `flag` has the help text, and `parse` or
// `parseEach` checks and converts each value. ../option-table.ts describes the format in full.
import { parseRelease } from '../../apiserver/releases/release.ts';
import { featureGates } from '../../cluster/flags/feature-gates.ts';
import { switchFlag, textFlag } from '../../cluster/flags/parser/flag-builders.ts';
import { nonEmpty } from '../../cluster/flags/parser/value-parsers.ts';
import { kubernetesVersionFlag } from '../../cluster/flags/runtime-config.ts';
import {
  aSignal,
  aString,
  oneOfTypes,
  stringOrStrings,
} from '../../runtime/options/option-validation.ts';
import { separateValues, type Option, type OptionTable } from '../option-table.ts';
import { downloadOptionTable } from '../repository/downloads/download-options.ts';
import { parseIgnorePattern } from './ignore.ts';
import { parseSchemaLocation } from './schema-location.ts';
import type { ValidateOptions } from './types.ts';

/** @param valueName The word for the flag's value in the help, such as `GLOB`. */
const repeatable = (valueName: string, help: string): Required<Pick<Option, 'type' | 'flag'>> => ({
  type: stringOrStrings,
  flag: { ...textFlag(valueName, `${help} Repeatable.`), ...separateValues },
});

const onOrOff = (help: string): Option => ({
  type: oneOfTypes('true or false', 'boolean'),
  flag: switchFlag(help),
});

/** Matches `pod`, `v1/pod`, `apps/v1/deployment` and `example.com/stable/widget`. */
const skippedKind = /^(?:v1\/|[\w.-]+\/v\d\w*\/|[\w-]+\.[\w.-]+\/[\w-]+\/)?[\w-]+$/;

function parseSkippedKind(text: string): string {
  const kind = nonEmpty(text).toLowerCase();
  if (!skippedKind.test(kind)) throw new Error('expected KIND or APIVERSION/KIND');
  return kind;
}

const kustomize = repeatable(
  'DIR',
  'Build and check this kustomization, even a base, and fetch its remote bases.',
);

export const validateOptionTable = {
  paths: { type: stringOrStrings, parseEach: nonEmpty },
  kustomize: { ...kustomize, flag: { ...kustomize.flag, shorthand: 'k' }, parseEach: nonEmpty },
  eachValues: {
    ...repeatable(
      'GLOB',
      "Values files, relative to each chart's directory. Each is a case of its own.",
    ),
    parseEach: nonEmpty,
  },
  allTemplates: onOrOff('Also render charts with generated values that enable more templates.'),
  exclude: {
    ...repeatable('GLOB', 'Files to leave out, as a pattern of .gitignore.'),
    parseEach: nonEmpty,
  },
  checkNamedPaths: onOrOff(
    'Check the paths that you name even if they are excluded, by disabling the exclude patterns that match them.',
  ),
  preprocessed: {
    ...repeatable('GLOB', 'Files whose templates and placeholders another tool fills in.'),
    parseEach: nonEmpty,
  },
  skip: {
    ...repeatable('KIND', 'Kinds to leave out, such as Secret,apps/v1/Deployment.'),
    parseEach: (text: string) => text.split(',').map((kind) => parseSkippedKind(kind.trim())),
  },
  ignore: {
    ...repeatable(
      'CODE[:KIND/NAME]',
      'Accept the diagnostics with this code, such as unknown-field. CODE:KIND/NAME accepts them for one object, and CODE:PATH in a file or directory.',
    ),
    parseEach: (text: string) => text.split(',').map((it) => parseIgnorePattern(it.trim())),
  },
  writeBaseline: onOrOff('Accept the present findings in .frontdesk-baseline.yaml.'),
  pruneBaseline: onOrOff(
    'Drop outdated entries of the baseline, and record moves. Accept nothing new.',
  ),
  noBaseline: onOrOff('Do not read the baseline.'),
  kubernetesVersion: {
    type: aString,
    flag: { ...kubernetesVersionFlag, help: 'Kubernetes release whose rules apply, such as 1.32.' },
    parse: parseRelease,
  },
  featureGates: {
    ...repeatable('LIST', 'Feature gates as NAME=BOOL pairs.'),
    parseEach: featureGates,
  },
  crds: {
    ...repeatable('PATH|URL', 'A file, directory or URL with more CRDs.'),
    parseEach: nonEmpty,
  },
  schemaLocation: {
    ...repeatable(
      'TEMPLATE',
      "JSON schemas for kinds without a CRD: a path, a URL or a template in kubeconform's syntax. The value ecosystem selects a public catalog.",
    ),
    parseEach: parseSchemaLocation,
  },
  ...downloadOptionTable,
  ignoreMissingSchemas: onOrOff('Do not warn about a kind without a schema.'),
  failOnWarning: onOrOff('Exit with code 1 if there is a warning.'),
  failOnUnchecked: onOrOff('Exit with code 1 if a chart, root or delivery was not rendered.'),
  signal: { type: aSignal },
} satisfies OptionTable<ValidateOptions>;
