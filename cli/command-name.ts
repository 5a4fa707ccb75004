// Determines which command a command line invokes.

const serverCommands: readonly (string | undefined)[] = [
  'serve',
  'apiserver',
  'kube-apiserver',
  'etcd',
];

/** Returns the command name and its arguments. Without a command name, the default is `serve`. */
export function splitCommand(argv: readonly string[]): readonly [string, readonly string[]] {
  const [first = '', ...rest] = argv;
  return first === '' || first.startsWith('-') ? ['serve', argv] : [first, rest];
}

export const isServerCommand = (argv: readonly string[]): boolean =>
  serverCommands.includes(splitCommand(argv)[0]);
