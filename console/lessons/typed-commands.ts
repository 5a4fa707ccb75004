// Compares a line that the learner has typed with the command of a step.

/** Gives the usual names of a program, a resource and the output flag one form. */
function replaceAliases(line: string): string {
  // The lookbehind rules out the end of a longer word, a path or a flag, such as `-k`.
  const kubectlAliases = /(?<![\w./-])(?:k|frontdesk) /g;
  const configMapNames = / (?:cm|configmaps?)[ /]/g;
  const kubectlOutputFlag = / (?:-o|--output)[ =]?/g;
  const etcdctlOutputFlag = / (?:-w|--write-out)[ =]?/g;
  return line
    .replace(kubectlAliases, 'kubectl ')
    .replace(configMapNames, ' configmap ')
    .replace(kubectlOutputFlag, ' -o ')
    .replace(etcdctlOutputFlag, ' -w ');
}

const splitWords = (line: string): string[] => replaceAliases(line).match(/[^\s='"]+/g) ?? [];

/** Lists the flags of a step's command, each joined with its value. */
function listFlags(command: string): string[] {
  const flags = replaceAliases(command).match(/ -(?:[ow] )?[^\s)]+/g) ?? [];
  return flags.map((flag) => splitWords(flag).join(''));
}

/**
 * Returns a form that serves only for comparison. It has no spaces or quotes, and the given flags
 * move to the end of their command, so that their order in the line does not matter.
 */
function normalize(line: string, flags: readonly string[]): string {
  const moveToEnd = (text: string, flag: string): string =>
    text.includes(flag) ? text.replace(flag, '') + flag : text;
  const commands = splitWords(line)
    .join('')
    .split(/(?=[|;&])/);
  return commands.map((command) => flags.reduce(moveToEnd, command)).join('');
}

const withoutPrinting = (command: string): string =>
  command.replace(/(?: &&|;) (?:grep|echo) .*/, '');

/**
 * Whether a typed line is a step's command. For example, `k get -oyaml cm/a` is
 * `kubectl get configmap a -o yaml`. The line may leave out a last part that only prints.
 */
export function isSameCommand(line: string, command: string): boolean {
  const flags = listFlags(command);
  const forms = [command, withoutPrinting(command)];
  return forms.some((form) => normalize(form, flags) === normalize(line, flags));
}

/** Whether a typed line has most of the words of a step's command, so that it may be meant as that. */
export function isSimilarCommand(line: string, command: string): boolean {
  const words = new Set(splitWords(withoutPrinting(command)));
  return words.intersection(new Set(splitWords(line))).size > words.size / 2;
}
