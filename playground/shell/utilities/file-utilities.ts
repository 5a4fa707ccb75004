// The utilities for files and directories.
import { posix } from 'node:path';
import { homeDirectory, type Files } from '../files.ts';
import type { ProgramContext } from '../program.ts';
import { ShellError } from '../syntax.ts';
import { ArgumentError, print, printLines, type Call, type UtilityTable } from './utility.ts';

export const fileUtilities: UtilityTable = {
  cd: {
    usage: '[DIRECTORY]',
    options: '',
    run({ operands: [path = homeDirectory, extra] }, { files, variables }) {
      if (extra !== undefined) throw new ArgumentError();
      files.checkExists(path);
      if (!files.isDirectory(path)) throw new ShellError(`${path} is not a directory`);
      variables.set('PWD', files.resolve(path));
      return 0;
    },
  },
  // Files have no owner or mode for -a and -p to keep, and -f has no prompt to suppress.
  cp: {
    usage: '[-afpr] SOURCE... TARGET',
    options: 'afpr',
    run({ has, operands }, { files }) {
      for (const [source, target] of pairWithTargets(operands, files)) {
        if (files.isDirectory(source) && !has('r') && !has('a'))
          throw new ShellError(`${source} needs -r`);
        files.copy(source, target);
      }
      return 0;
    },
  },
  // No file is hidden, which is what -a asks for.
  ls: { usage: '[-alh] [PATH...]', options: 'alh', run: ls },
  // Writing always creates the directories above, which is what -p asks for.
  mkdir: {
    usage: '[-p] DIRECTORY...',
    options: 'p',
    run({ operands }, { files }) {
      if (operands.length === 0) throw new ArgumentError();
      for (const path of operands) files.makeDirectory(path);
      return 0;
    },
  },
  mv: {
    usage: '[-f] SOURCE... TARGET',
    options: 'f',
    run({ operands }, context) {
      const { files } = context;
      for (const [source, target] of pairWithTargets(operands, files)) {
        files.checkRemovable(source);
        files.copy(source, target);
        files.remove(source);
      }
      explainRemoval(operands.slice(0, -1), context);
      return 0;
    },
  },
  pwd: { usage: '', run: (_call, { files, stdout }) => print(stdout, `${files.resolve('.')}\n`) },
  rm: {
    usage: '[-fr] PATH...',
    options: 'fr',
    run({ has, operands }, context) {
      const { files } = context;
      if (operands.length === 0 || operands.includes('')) throw new ArgumentError();
      for (const path of operands) {
        // With -f, a pattern that was not expanded would otherwise seem to have removed its files.
        if (!has('f') || /\*.*\//.test(path)) files.checkExists(path);
        if (files.isDirectory(path) && !has('r')) throw new ShellError(`${path} needs -r`);
        files.remove(path);
      }
      explainRemoval(operands, context);
      return 0;
    },
  },
};

function pairWithTargets(operands: readonly string[], files: Files): [string, string][] {
  const sources = operands.slice(0, -1);
  const target = operands.at(-1) ?? '';
  if (sources.length === 0) throw new ArgumentError();
  for (const source of sources) files.checkExists(source);
  if (files.isDirectory(target))
    return sources.map((source) => [source, posix.join(target, posix.basename(source))]);
  if (sources.length > 1) throw new ShellError(`${target} is not a directory`);
  return sources.map((source) => [source, target]);
}

/** Recipes remove these files to stop the control plane, or to lose its data. */
function explainRemoval(paths: readonly string[], { files, stderr }: ProgramContext): void {
  const inUse = /^\/(?:etc\/kubernetes\/manifests|var\/lib\/etcd)(?:\/|$)/;
  if (paths.some((path) => inUse.test(files.resolve(path))))
    stderr('Note: a real control plane needs these files. The members here keep running.\n');
}

/** Files have no owner, mode or time, so -l adds only the type and the size. */
function ls({ has, operands }: Call, { files, stdout }: ProgramContext): number {
  const paths = operands.length === 0 ? ['.'] : operands;
  for (const path of paths) files.checkExists(path);
  const describe = (name: string, fullPath: string): string => {
    if (!has('l')) return name;
    const bytes = files.sizeOf(fullPath);
    const size = has('h') && bytes >= 1024 ? `${Math.ceil(bytes / 1024)}K` : String(bytes);
    return `${files.isDirectory(fullPath) ? 'd' : '-'} ${size.padStart(8)} ${name}`;
  };
  const lines = paths.filter((path) => files.has(path)).map((path) => describe(path, path));
  for (const directory of paths.filter((path) => files.isDirectory(path))) {
    if (lines.length > 0) lines.push('');
    if (paths.length > 1) lines.push(`${directory}:`);
    lines.push(...files.list(directory).map((name) => describe(name, `${directory}/${name}`)));
  }
  return printLines(stdout, lines);
}
