// `frontdesk validate` checks manifests without a cluster, and prints the report.
import { existsSync } from 'node:fs';
import { flagOf, optionsFromFlags } from '../../checkers/option-table.ts';
import { validateOptionTable } from '../../checkers/validate/option-table.ts';
import { runValidate } from '../../checkers/validate/run.ts';
import { applySettings } from '../../checkers/validate/settings.ts';
import type { ValidateOptions, ValidateReport } from '../../checkers/validate/types.ts';
import { renderShort } from '../../client/diagnostics/render.ts';
import { parseArguments, UsageError, type FlagTable } from '../../runtime/options/flag-parser.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import { defuseCommands } from '../output/github.ts';
import { stdoutScreen } from '../output/screen.ts';
import { validateFlags } from './flags.ts';
import { summarizeNotRendered } from './not-rendered.ts';
import { ProgressLine } from '../output/progress-line.ts';
import {
  formatText,
  summarizeBaseline,
  summarizeTemplates,
  summarizeUncheckedFiles,
} from './text-report.ts';
import { tuneCompiler } from './tune-compiler.ts';

/**
 * pre-commit appends file names to the hook's arguments without `--`, so the name of an existing
 * file such as `-a.yaml` is a path, and not a flag. Any extension counts, because pre-commit also
 * passes files such as `.geojson`.
 */
const protectPath = (argument: string): string =>
  /^-.*\.[\w-]+$/s.test(argument) && existsSync(argument) ? `./${argument}` : argument;

/** A flag that is not given must stay undefined, or its default would replace a setting. */
const withoutDefaults = <Table extends FlagTable>(table: Table): Table =>
  Object.fromEntries(
    Object.entries(table).map(([name, flag]) => [name, { ...flag, default: undefined }]),
  ) as Table;

export async function validate(argv: readonly string[]): Promise<number> {
  // kubeconform's `-kubernetes-version` would be read as `-k ubernetes-version`.
  const goFlag = argv.find(
    (it) => it.startsWith('-') && Object.hasOwn(validateFlags, it.slice(1).replace(/=.*/s, '')),
  );
  if (goFlag !== undefined)
    throw new UsageError(`unknown flag: ${goFlag}; did you mean -${goFlag}?`);
  const { flags, positionals } = parseArguments(
    withoutDefaults(validateFlags),
    argv.map(protectPath),
  );
  const { output = 'text', filename = [] } = flags;
  const options = {
    ...optionsFromFlags<ValidateOptions>(validateOptionTable, flags),
    paths: [...filename, ...positionals],
  };
  const progress = new ProgressLine(process.stderr);
  const report = await runValidate(
    options,
    (option) => (option === 'paths' ? 'PATH' : flagOf(option)),
    { onInputsFound: tuneCompiler, onProgress: progress.update },
  ).finally(() => {
    progress.stop();
  });
  const { options: withSettings } = await applySettings(options);
  if (output === 'text') {
    process.stdout.write(defuseCommands(formatText(report, withSettings, stdoutScreen())));
  } else {
    const { formats } = await import('./formats.ts');
    process.stdout.write(formats[output](report, withSettings));
  }
  const warnings = (report.warnings ?? []).map((it) => `warning: ${it}`);
  // Editors parse each line of the short format as a mistake.
  const notes = output === 'short' ? listNotes(report, withSettings) : [];
  const added = listNewlyAccepted(report).map((it) => `newly accepted: ${it}`);
  const written = (report.writtenBaselines ?? []).map((it) => `wrote ${it}`);
  for (const line of [...notes, ...added, ...written, ...warnings, ...report.errors])
    process.stderr.write(defuseCommands(`frontdesk: ${printable(line)}\n`));
  if (report.errors.length > 0) return 2;
  return report.ok ? 0 : 1;
}

/** A first baseline may accept thousands of findings, which would overflow a script's buffer. */
const maxNewlyAccepted = 100;

function listNewlyAccepted({ newlyAccepted = [] }: ValidateReport): string[] {
  const lines = newlyAccepted
    .toSorted((a, b) => Number(b.severity === 'error') - Number(a.severity === 'error'))
    .slice(0, maxNewlyAccepted)
    .map((it) => renderShort(it).trimEnd());
  const rest = newlyAccepted.length - lines.length;
  return rest > 0 ? [...lines, `${rest} more; -o json lists all accepted findings`] : lines;
}

function listNotes(report: ValidateReport, options: ValidateOptions): string[] {
  const unchecked = [
    ...summarizeNotRendered(report, options),
    ...summarizeTemplates(report, options),
    ...summarizeUncheckedFiles(report),
  ];
  return [...unchecked.map((it) => `not checked: ${it}`), ...summarizeBaseline(report)];
}
