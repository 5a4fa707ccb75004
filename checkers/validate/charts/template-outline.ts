// Finds the template line that has printed a line of Helm's output, without running Helm again. Both
// texts are read as outlines, in which indentation gives each line its parent. The search then follows
// the output line's ancestors, such as `spec`, `containers` and the second item, through the template.
// It evaluates no condition, so it may choose the wrong one of two similar branches of an `if`.
import { maxBy } from '../../../runtime/collections.js';
import { insertedIndentOf } from './marked-chart.js';
import {
  indentOf,
  listIncludedNames,
  textOf,
  type TemplateLine,
  type TemplateText,
} from './template-text.js';

/** A document, a list item, a key with its value, or an action that prints whole lines. */
interface OutlineNode<Line> {
  /**
   * The text of the line: `---` for a document, and `-` for a list item. In a template, `\0` stands
   * for each action.
   */
  readonly text: string;
  readonly indent: number;
  readonly line: Line;
  readonly children: OutlineNode<Line>[];
}

type TemplateNode = OutlineNode<TemplateLine>;
/** Its `line` is an index into the lines of the output. */
type OutputNode = OutlineNode<number>;

export interface PrintingLine {
  readonly line: TemplateLine;
  /** Whether an action such as `toYaml` has printed the key too, and not only its value. */
  readonly isInserted: boolean;
}

/** Limits how deeply `include` is followed, because helpers may be recursive. */
const maxIncludes = 200;
/** Deeper levels rarely help to choose between two lines, and comparing them takes time. */
const maxComparedDepth = 6;

/** Matches an action that prints something, unlike a condition, a comment or an assignment. */
const printingAction = /\{\{(?!-?\s*(?:(?:if|else|end|with|range|define)\b|\/\*|\$\w* *:?=))/;

export class TemplateOutline {
  readonly #documents: readonly TemplateNode[];

  /** @param findHelper Returns the lines of a named template, or none if it is unknown. */
  constructor(template: TemplateText, findHelper: (name: string) => readonly TemplateLine[]) {
    const outline = new OutlineBuilder(template.at(1));
    let includeCount = 0;
    const add = (line: TemplateLine, shift: number): void => {
      const literal = (line.template.literals[line.line - 1] ?? '').replaceAll(/\0+/g, '\0');
      const hasOnlyActions = line.template.hasOnlyActions(line.line);
      if (!hasOnlyActions) outline.add(' '.repeat(shift) + literal, line);
      const width = insertedIndentOf(line) ?? (hasOnlyActions ? indentOf(literal) : undefined);
      if (width === undefined || !printingAction.test(textOf(line))) return;
      const [name] = listIncludedNames(textOf(line));
      const helper = name === undefined || ++includeCount > maxIncludes ? [] : findHelper(name);
      // A helper without text of its own only passes on its argument, so its caller says more.
      if (helper.every((it) => it.template.hasOnlyActions(it.line)))
        outline.addInsertion(shift + width, line);
      else for (const each of helper) add(each, shift + width);
    };
    for (const index of template.lines.keys()) add(template.at(index + 1), 0);
    this.#documents = outline.documents;
  }

  /**
   * @param output The lines of one document of the output.
   * @param index The index of the line to look for.
   */
  find(output: readonly string[], index: number): PrintingLine | undefined {
    const outline = new OutlineBuilder(0);
    for (const [at, text] of output.entries()) outline.add(text, at);
    let printed: readonly OutputNode[] = outline.documents.slice(-1);
    let candidates = this.#documents;
    let found: TemplateNode | undefined;
    for (;;) {
      // The last of these siblings is the wanted line, or one of its ancestors.
      const siblings = printed.filter(({ line }) => line <= index);
      const wanted = siblings.at(-1);
      if (wanted === undefined) return found && { line: found.line, isInserted: false };
      const match = matchLast(siblings, candidates);
      if (match === undefined) return found && { line: found.line, isInserted: true };
      if (isInsertion(match)) return { line: match.line, isInserted: true };
      [found, printed, candidates] = [match, wanted.children, match.children];
    }
  }
}

const isInsertion = ({ text }: OutlineNode<unknown>): boolean => text === '\0';

/**
 * Returns the template node that has printed the last of some siblings. It matches the earlier ones
 * first, so that a repeated key or item is not traced to the line of its first occurrence.
 */
function matchLast(
  siblings: readonly OutputNode[],
  nodes: readonly TemplateNode[],
): TemplateNode | undefined {
  let match: TemplateNode | undefined;
  let remaining = nodes;
  for (const sibling of siblings) {
    // An earlier node can print again if it is in a `range`.
    match =
      findMostSimilar(sibling, remaining) ??
      remaining.find(isInsertion) ??
      findMostSimilar(sibling, nodes) ??
      nodes.findLast(isInsertion);
    if (match !== undefined && !isInsertion(match))
      remaining = nodes.slice(nodes.indexOf(match) + 1);
  }
  return match;
}

function findMostSimilar(
  output: OutputNode,
  nodes: readonly TemplateNode[],
): TemplateNode | undefined {
  const fitting = nodes.filter((it) => canPrint(it, output));
  return fitting.length > 1 ? maxBy(fitting, (it) => similarityOf(it, output, 0)) : fitting[0];
}

/** Counts the characters of literal text that a node and its descendants share with the output. */
function similarityOf(node: TemplateNode, output: OutputNode, depth: number): number {
  let total = node.text.length;
  for (const child of depth < maxComparedDepth ? output.children : [])
    total += node.children
      .filter((it) => canPrint(it, child))
      .reduce((best, it) => Math.max(best, similarityOf(it, child, depth + 1)), 0);
  return total;
}

function canPrint(node: TemplateNode, output: OutputNode): boolean {
  if (isInsertion(node)) return false;
  // An item is recognized by its first line, such as `name: web`.
  const [first] = output.children;
  if (node.text === '-' && output.text === '-' && first !== undefined)
    return node.children.some(
      (it, index) => canPrint(it, first) || (index === 0 && isInsertion(it)),
    );
  // Only the text before the first action is certain, because the rest may be inside an `if`.
  const [start = '', ...rest] = node.text.split('\0');
  return rest.length === 0 ? output.text === start : output.text.startsWith(start.trimEnd());
}

class OutlineBuilder<Line> {
  readonly documents: OutlineNode<Line>[] = [];
  /** The last node, preceded by its ancestors. */
  #open: OutlineNode<Line>[] = [];

  constructor(firstLine: Line) {
    this.add('---', firstLine);
  }

  add(text: string, line: Line): void {
    if (/^\s*(?:#|$)/.test(text)) return;
    if (text.startsWith('---')) {
      this.#addNode('---', -1, line);
      return;
    }
    const indent = indentOf(text);
    const dash = /^ *-(?: +|$)/.exec(text)?.[0];
    // An item belongs to the key above it even if both start in the same column.
    if (dash !== undefined) this.#addNode('-', indent + 0.5, line);
    const start = dash?.length ?? indent;
    if (start < text.length) this.#addNode(text.slice(start).trimEnd(), start, line);
  }

  /** Adds an action that prints lines. Below an empty key or an item in its column, those are items. */
  addInsertion(indent: number, line: Line): void {
    const last = this.#open.at(-1);
    const followsEmptyKey = last?.indent === indent && last.text.endsWith(':');
    const followsItem = this.#open.some((it) => it.indent === indent + 0.5);
    this.#addNode('\0', followsEmptyKey || followsItem ? indent + 0.5 : indent, line);
  }

  #addNode(text: string, indent: number, line: Line): void {
    const node = { text, indent, line, children: [] };
    this.#open = this.#open.filter((it) => it.indent < indent && !isInsertion(it));
    (this.#open.at(-1)?.children ?? this.documents).push(node);
    this.#open.push(node);
  }
}
