// Encodes Swagger schemas as gnostic's openapiv2 `Schema` message, along with the maps, extensions
// and untyped values that other messages share. `x-` keywords become vendor extensions in YAML.
// BackwardsWriter fills its buffer from the end, so fields and list items are written in reverse.
import type { Json } from '../../apimachinery/kube-object.ts';
import { stringifyYaml } from '../../apimachinery/yaml/writer.ts';
import type { BackwardsWriter } from '../../../runtime/protobuf/wire-writer.ts';
import type { SwaggerNode } from './swagger-document.ts';

export class SwaggerSchemaWriter {
  readonly writer: BackwardsWriter;

  constructor(writer: BackwardsWriter) {
    this.writer = writer;
  }

  /** Encodes a map as repeated {name = 1, value = 2} entries. */
  named<T>(field: number, values: Readonly<Record<string, T>>, write: (value: T) => void): void {
    for (const [name, value] of Object.entries(values).reverse())
      this.entry(field, name, () => {
        write(value);
      });
  }

  entry(field: number, name: string, write: () => void): void {
    this.writer.nested(field, () => {
      this.writer.nested(2, write);
      this.writer.text(1, name);
    });
  }

  schema(node: SwaggerNode): void {
    for (const [keyword, value] of Object.entries(node).reverse()) {
      if (Object.hasOwn(schemaKeywords, keyword)) schemaKeywords[keyword]?.(this, value);
      else if (keyword.startsWith('x-')) this.extension(31, keyword, value);
    }
  }

  /**
   * Encodes an Any by its YAML field only. Clients compare this text, so it uses block style, like
   * gnostic.
   */
  any(field: number, value: unknown): void {
    this.writer.nested(field, () => {
      this.writer.text(2, stringifyYaml(value as Json)); // Safe because the document is JSON.
    });
  }

  strings(field: number, values: readonly unknown[]): void {
    for (const value of values.toReversed()) this.writer.text(field, String(value));
  }

  extension(field: number, name: string, value: unknown): void {
    this.writer.nested(field, () => {
      this.any(2, value);
      this.writer.text(1, name);
    });
  }
}

type KeywordWriter = (out: SwaggerSchemaWriter, value: unknown) => void;

const asNode = (value: unknown): SwaggerNode =>
  // Safe because any object can be indexed by name.
  typeof value === 'object' && value !== null ? (value as SwaggerNode) : {};

const asList = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

const stringField =
  (field: number): KeywordWriter =>
  (out, value) => {
    if (typeof value === 'string') out.writer.text(field, value);
  };

const integerField =
  (field: number): KeywordWriter =>
  (out, value) => {
    if (typeof value === 'number' || typeof value === 'bigint') out.writer.integer(field, value);
  };

const doubleField =
  (field: number): KeywordWriter =>
  (out, value) => {
    if (typeof value === 'number' || typeof value === 'bigint')
      out.writer.double(field, Number(value));
  };

const boolField =
  (field: number): KeywordWriter =>
  (out, value) => {
    out.writer.flag(field, value === true);
  };

const anyField =
  (field: number): KeywordWriter =>
  (out, value) => {
    out.any(field, value);
  };

const schemaKeywords: Readonly<Record<string, KeywordWriter>> = {
  $ref: stringField(1),
  format: stringField(2),
  title: stringField(3),
  description: stringField(4),
  default: anyField(5),
  multipleOf: doubleField(6),
  maximum: doubleField(7),
  exclusiveMaximum: boolField(8),
  minimum: doubleField(9),
  exclusiveMinimum: boolField(10),
  maxLength: integerField(11),
  minLength: integerField(12),
  pattern: stringField(13),
  maxItems: integerField(14),
  minItems: integerField(15),
  uniqueItems: boolField(16),
  maxProperties: integerField(17),
  minProperties: integerField(18),
  required: (out, value) => {
    out.strings(19, asList(value));
  },
  enum: (out, value) => {
    for (const item of asList(value).toReversed()) out.any(20, item);
  },
  additionalProperties: (out, value) => {
    out.writer.nested(21, () => {
      if (typeof value === 'boolean') out.writer.integer(2, value ? 1 : 0);
      else
        out.writer.nested(1, () => {
          out.schema(asNode(value));
        });
    });
  },
  type: (out, value) => {
    out.writer.nested(22, () => {
      if (typeof value === 'string') out.writer.text(1, value);
    });
  },
  items: (out, value) => {
    out.writer.nested(23, () => {
      out.writer.nested(1, () => {
        out.schema(asNode(value));
      });
    });
  },
  properties: (out, value) => {
    out.writer.nested(25, () => {
      out.named(1, asNode(value), (property) => {
        out.schema(asNode(property));
      });
    });
  },
  example: anyField(30),
};
