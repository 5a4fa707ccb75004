// Fills the placeholders in the controller's command, so that concurrent runs of it have their own
// ports and files. For example, `--metrics=:{port} --kubeconfig={kubeconfig}` gets a free port and
// the path of that run's kubeconfig.
import { freePorts } from '../../../runtime/net/free-ports.ts';

/** Matches `{port}` and `{port:NAME}`, but not a shell's `${port}`. */
const portPattern = /(?<!\$)\{port(?::[\w-]+)?\}/g;
export const webhookPortPlaceholder = '{port:webhook}';

export const hasPortPlaceholder = (command: readonly string[]): boolean =>
  command.join(' ').search(portPattern) >= 0;

/** The ports of concurrent runs. The system would offer them again while a controller is down. */
const reserved = new Set<number>();

export interface Ports {
  /** The command with its ports. Each `{port}` has its own, and equal `{port:NAME}`s share one. */
  readonly command: readonly string[];
  /** The port of `{port:webhook}`, if the command has that placeholder. */
  readonly webhook: number | undefined;
  release(): void;
}

export async function reservePorts(command: readonly string[]): Promise<Ports> {
  const count = command.join(' ').match(portPattern)?.length ?? 0;
  const ports: number[] = [];
  while (ports.length < count) {
    const [port = 0] = await freePorts(1);
    if (!reserved.has(port)) ports.push(port);
    reserved.add(port);
  }
  const unused = [...ports];
  const named = new Map<string, number | undefined>();
  const replace = (placeholder: string): string => {
    if (placeholder === '{port}') return String(unused.pop());
    if (!named.has(placeholder)) named.set(placeholder, unused.pop());
    return String(named.get(placeholder));
  };
  const filledCommand = command.map((word) => word.replace(portPattern, replace));
  return {
    command: filledCommand,
    webhook: named.get(webhookPortPlaceholder),
    release: () => {
      for (const port of ports) reserved.delete(port);
    },
  };
}

/** Replaces each `{NAME}` that has a value. A shell's `${NAME}` stays. */
export const fillPaths = (command: readonly string[], paths: Record<string, string>): string[] =>
  command.map((word) =>
    word.replace(/(?<!\$)\{([\w-]+)\}/g, (text, name: string) =>
      Object.hasOwn(paths, name) ? (paths[name] ?? text) : text,
    ),
  );
