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

/** A document, a list item, a key with its value, or an insertion: an action that prints whole lines. */
interface OutlineNode<Line> {
  /**
   * The text of the line: `---` for a document, and `-` for a list item. In a template, `actionMask`
   * stands for each action.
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

/** The character that replaces actions in `TemplateText.literals`. */
const actionMask = '\0';
/** A document is the parent even of the keys in column 0. */
const documentIndent = -1;
/** Half a column makes an item a child of the key above it, even if both start in the same column. */
const itemIndentAt = (column: number): number => column + 0.5;

/** Returns the lines of a named template, or none if it is unknown. */
type HelperFinder = (name: string) => readonly TemplateLine[];

/** Limits how many times `include` is followed, because helpers may be recursive. */
const maxIncludes = 200;
/** Deeper levels rarely help to choose between two lines, and comparing them takes time. */
const maxComparedDepth = 6;

/** Matches an action that prints something, unlike a condition, a comment or an assignment. */
const printingAction = /\{\{(?!-?\s*(?:(?:if|else|end|with|range|define)\b|\/\*|\$\w* *:?=))/;

export class TemplateOutline {
  readonly #documents: readonly TemplateNode[];

  constructor(template: TemplateText, findHelper: HelperFinder) {
    this.#documents = outlineTemplate(template, findHelper);
  }

  /**
   * @param output The lines of one document of the output.
   * @param index The index of the line to look for.
   */
  find(output: readonly string[], index: number): PrintingLine | undefined {
    const outline = new OutlineBuilder(0);
    for (const [at, text] of output.entries()) outline.add(text, at);
    return traceLine(index, outline.documents.slice(-1), this.#documents);
  }
}

/** Returns the documents of a template, with the lines of each helper in place of its `include`. */
function outlineTemplate(template: TemplateText, findHelper: HelperFinder): TemplateNode[] {
  const outline = new OutlineBuilder(template.at(1));
  let includeCount = 0;

  /** @param outerIndent The indentation that the callers of a helper add, as with `nindent`. */
  function addLine(line: TemplateLine, outerIndent: number): void {
    const masked = (line.template.literals[line.line - 1] ?? '').replaceAll(/\0+/g, actionMask);
    const insertedIndent = insertedIndentOf(line);
    if (hasOnlyActions(line)) {
      addAction(line, outerIndent + (insertedIndent ?? indentOf(masked)));
      return;
    }
    outline.add(' '.repeat(outerIndent) + masked, line);
    // `labels: {{ toYaml . | nindent 4 }}` has a key of its own, and also inserts lines.
    if (insertedIndent !== undefined) addAction(line, outerIndent + insertedIndent);
  }

  function addAction(line: TemplateLine, indent: number): void {
    if (!printingAction.test(textOf(line))) return;
    const helperLines = followInclude(line);
    // A helper without text of its own only passes on its argument, so its caller is reported.
    if (helperLines.every(hasOnlyActions)) outline.addInsertion(indent, line);
    else for (const each of helperLines) addLine(each, indent);
  }

  function followInclude(line: TemplateLine): readonly TemplateLine[] {
    const [name] = listIncludedNames(textOf(line));
    if (name === undefined || includeCount >= maxIncludes) return [];
    includeCount++;
    return findHelper(name);
  }

  for (const index of template.lines.keys()) addLine(template.at(index + 1), 0);
  return outline.documents;
}

const hasOnlyActions = ({ template, line }: TemplateLine): boolean => template.hasOnlyActions(line);

/**
 * Descends both outlines, one level in each call, to the output line at `index`.
 * @param parent The template node that has matched on the level above.
 */
function traceLine(
  index: number,
  outputNodes: readonly OutputNode[],
  templateNodes: readonly TemplateNode[],
  parent?: TemplateNode,
): PrintingLine | undefined {
  const siblings = outputNodes.filter(({ line }) => line <= index);
  const lineOrAncestor = siblings.at(-1);
  // If no child starts at or before the wanted line, the parent is that line.
  if (lineOrAncestor === undefined) return parent && { line: parent.line, isInserted: false };
  const match = matchLast(siblings, templateNodes);
  // A child that the template lacks is attributed to an action on the parent's line.
  if (match === undefined) return parent && { line: parent.line, isInserted: true };
  if (isInsertion(match)) return { line: match.line, isInserted: true };
  return traceLine(index, lineOrAncestor.children, match.children, match);
}

const isInsertion = ({ text }: OutlineNode<unknown>): boolean => text === actionMask;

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
  if (depth >= maxComparedDepth) return total;
  for (const child of output.children)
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
  const [start = '', ...rest] = node.text.split(actionMask);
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
      this.#addNode('---', documentIndent, line);
      return;
    }
    const indent = indentOf(text);
    const dash = /^ *-(?: +|$)/.exec(text)?.[0];
    if (dash !== undefined) this.#addNode('-', itemIndentAt(indent), line);
    const start = dash?.length ?? indent;
    if (start < text.length) this.#addNode(text.slice(start).trimEnd(), start, line);
  }

  /** The inserted lines count as list items if they follow an empty key or an item in the same column. */
  addInsertion(indent: number, line: Line): void {
    const last = this.#open.at(-1);
    const followsEmptyKey = last?.indent === indent && last.text.endsWith(':');
    const followsItem = this.#open.some((it) => it.indent === itemIndentAt(indent));
    this.#addNode(actionMask, followsEmptyKey || followsItem ? itemIndentAt(indent) : indent, line);
  }

  #addNode(text: string, indent: number, line: Line): void {
    const node = { text, indent, line, children: [] };
    this.#open = this.#open.filter((it) => it.indent < indent && !isInsertion(it));
    (this.#open.at(-1)?.children ?? this.documents).push(node);
    this.#open.push(node);
  }
}
