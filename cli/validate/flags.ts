// The flags and the help of `frontdesk validate`. They have their own file so that help loads no rules.
import { flagsOf, separateValues } from '../../checkers/option-table.ts';
import { validateOptionTable } from '../../checkers/validate/option-table.ts';
import { textFlag } from '../../cluster/flags/parser/flag-builders.ts';
import { oneOf } from '../../cluster/flags/parser/value-parsers.ts';
import type { CommandHelp } from '../command.ts';

export const validateFlags = {
  filename: {
    ...textFlag('PATH', 'The same as PATH, as in kubectl.'),
    ...separateValues,
    shorthand: 'f',
  },
  ...flagsOf(validateOptionTable),
  output: {
    ...textFlag(
      'FORMAT',
      'Output format: text (the default), short, json, junit, sarif or github.',
    ),
    shorthand: 'o',
    parse: oneOf('text', 'short', 'json', 'junit', 'sarif', 'github'),
  },
};

export const validateHelp: CommandHelp = {
  details: `PATH is a file, a directory, or - for standard input. Directories are searched recursively, and
.gitignore applies. A file of a kustomization is checked through the roots that include it, which
kubectl or kustomize builds, or through the Flux and Argo CD objects that deliver it. Helm renders
each local chart. Nothing is downloaded, and other YAML is skipped. The settings under validate: in
.frontdesk.yaml apply, unless a flag replaces them.

To find a selector that matches no Pod, a wrong probe port or a missing ConfigMap, run
frontdesk try. The code of each finding is explained in docs/reference/validate-codes.md.

The exit code is 0 if all objects are valid, 1 if not, and 2 if an input could not be checked, as
when a chart or a kustomization needs a program that is not on PATH.`,
  examples: [
    ['Check a directory.', 'frontdesk validate manifests/examples'],
    [
      'Check a chart for an older release.',
      'frontdesk validate manifests/charts/wiki --kubernetes-version 1.32',
    ],
  ],
};
