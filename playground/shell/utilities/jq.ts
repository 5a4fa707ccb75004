// The part of jq that recipes use to pick a field, as in `.[0].Status.header.revision`.
import { parseJson, stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import { isJsonObject, type Json } from '../../../apiserver/apimachinery/kube-object.ts';
import { readAll } from '../pipe.ts';
import { ShellError } from '../syntax.ts';
import { ArgumentError, inputOf, printLines, type Utility } from './utility.ts';

const stepPattern = /\.[A-Za-z_]\w*|\[\d*\]/g;
const pathPattern = new RegExp(`^(?:\\.(?=\\[|$)|(?=\\.))(?:${stepPattern.source})*$`);

export const jq: Utility = {
  usage: "[-cr] '.FIELD[0].FIELD[] | .FIELD' [FILE]",
  options: 'cr',
  async run({ has, operands: [filter = '.', ...paths] }, context) {
    if (!filter.split('|').every((path) => pathPattern.test(path.trim())))
      throw new ArgumentError();
    const text = await readAll(inputOf(paths, context));
    let values: Json[] = text.trim() === '' ? [] : [parseJson(text)];
    for (const step of filter.match(stepPattern) ?? [])
      values = values.flatMap((value) => select(value, step));
    const format = (value: Json): string =>
      has('r') && typeof value === 'string' ? value : stringifyJson(value, has('c') ? 0 : 2);
    return printLines(context.stdout, values.map(format));
  },
};

function select(value: Json, step: string): Json[] {
  if (value === null && step !== '[]') return [null];
  if (Array.isArray(value) && step.startsWith('['))
    return step === '[]' ? value : [value[Number(step.slice(1, -1))] ?? null];
  if (isJsonObject(value)) {
    const members = new Map(Object.entries(value));
    if (step === '[]') return [...members.values()].map((member) => member ?? null);
    if (step.startsWith('.')) return [members.get(step.slice(1)) ?? null];
  }
  throw new ShellError(`cannot select ${step} from ${stringifyJson(value).slice(0, 30)}`);
}
