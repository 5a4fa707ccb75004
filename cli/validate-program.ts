// The program for a command line that runs `validate`. A hook often checks one file, and this
// program's bundle is a quarter of the size of the whole one.
import * as jsYaml from 'js-yaml';
import { useBundledJsYaml } from '../apiserver/apimachinery/yaml/yaml.ts';
import { splitCommand } from './command-name.ts';
import { prepareClientProcess, runCommand } from './run-command.ts';
import { validate } from './validate/validate.ts';

export function program(argv: readonly string[]): Promise<number> {
  prepareClientProcess();
  useBundledJsYaml(jsYaml);
  return runCommand(() => Promise.resolve(validate), splitCommand(argv)[1]);
}
