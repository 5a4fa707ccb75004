// Encodes the Swagger document as gnostic's openapiv2 `Document` message, with field numbers from
// OpenAPIv2.proto. Only the features that this server's documents use are supported.
// BackwardsWriter fills its buffer from the end, so fields and list items are written in reverse.
import { BackwardsWriter } from '../../../runtime/protobuf/wire-writer.ts';
import type {
  SwaggerHead,
  SwaggerNode,
  SwaggerOperation,
  SwaggerParameter,
  SwaggerPath,
} from './swagger-document.ts';
import { SwaggerSchemaWriter } from './swagger-schema-writer.ts';

const sizeHint = 64 * 1024;

/**
 * Encodes the parts of a `Document` separately, so that the caller can assemble them incrementally.
 */
export class SwaggerEncoder {
  readonly #writer = new BackwardsWriter(sizeHint);
  readonly #schemas = new SwaggerSchemaWriter(this.#writer);
  readonly #operations = new OperationWriter(this.#writer, this.#schemas);

  head({ swagger, info }: SwaggerHead): Uint8Array {
    const writer = this.#writer;
    writer.nested(2, () => {
      writer.text(2, info.version);
      writer.text(1, info.title);
    });
    writer.text(1, swagger);
    return writer.take();
  }

  readonly path = (name: string, path: SwaggerPath): Uint8Array => {
    this.#schemas.entry(2, name, () => {
      this.#operations.path(path);
    });
    return this.#writer.take();
  };

  readonly definition = (name: string, node: SwaggerNode): Uint8Array => {
    this.#schemas.entry(1, name, () => {
      this.#schemas.schema(node);
    });
    return this.#writer.take();
  };

  /** Returns the tag and length that precede all paths or all definitions. */
  opening(part: 'paths' | 'definitions', entries: readonly Uint8Array[]): Uint8Array {
    const length = entries.reduce((sum, entry) => sum + entry.length, 0);
    this.#writer.opening(part === 'paths' ? 8 : 9, length);
    return this.#writer.take();
  }
}

/** HTTP methods and their field numbers, in field order. */
const methods = [
  ['get', 2],
  ['put', 3],
  ['post', 4],
  ['delete', 5],
  ['options', 6],
  ['head', 7],
  ['patch', 8],
] as const;

class OperationWriter {
  readonly #writer: BackwardsWriter;
  readonly #schemas: SwaggerSchemaWriter;
  /** Caches encoded parameters, because every operation repeats the same few. */
  readonly #parameters = new Map<SwaggerParameter, Uint8Array>();

  constructor(writer: BackwardsWriter, schemas: SwaggerSchemaWriter) {
    this.#writer = writer;
    this.#schemas = schemas;
  }

  path(path: SwaggerPath): void {
    for (const parameter of path.parameters.toReversed())
      this.#writer.nested(9, () => {
        this.#writeParameter(parameter);
      });
    for (const [method, field] of methods.toReversed()) {
      const operation = path[method];
      if (operation !== undefined)
        this.#writer.nested(field, () => {
          this.#writeOperation(operation);
        });
    }
  }

  #writeOperation(operation: SwaggerOperation): void {
    const writer = this.#writer;
    for (const name of ['x-kubernetes-group-version-kind', 'x-kubernetes-action'] as const)
      this.#schemas.extension(13, name, operation[name]);
    writer.nested(9, () => {
      this.#schemas.named(1, operation.responses, (response) => {
        writer.nested(1, () => {
          this.#writeResponse(response);
        });
      });
    });
    for (const parameter of operation.parameters.toReversed())
      writer.nested(8, () => {
        this.#writeParameter(parameter);
      });
    this.#schemas.strings(7, operation.consumes);
    this.#schemas.strings(6, operation.produces);
    writer.text(5, operation.operationId);
    writer.text(3, operation.description);
    this.#schemas.strings(1, operation.tags);
  }

  #writeResponse({ description, schema }: { description: string; schema?: SwaggerNode }): void {
    if (schema !== undefined)
      this.#writer.nested(2, () => {
        this.#writer.nested(1, () => {
          this.#schemas.schema(schema);
        });
      });
    this.#writer.text(1, description);
  }

  #writeParameter(parameter: SwaggerParameter): void {
    const writer = this.#writer;
    const cached = this.#parameters.get(parameter);
    if (cached !== undefined) {
      writer.raw(cached);
      return;
    }
    const lengthBefore = writer.bytes().length;
    writer.nested(1, () => {
      if (parameter.in === 'body') this.#writeBodyParameter(parameter);
      else this.#writeNonBodyParameter(parameter);
    });
    // The writer prepends, so the parameter's bytes are at the front.
    const bytes = writer.bytes();
    this.#parameters.set(
      parameter,
      Uint8Array.from(bytes.subarray(0, bytes.length - lengthBefore)),
    );
  }

  #writeBodyParameter(parameter: SwaggerParameter): void {
    const writer = this.#writer;
    writer.nested(1, () => {
      const { schema } = parameter;
      if (schema !== undefined)
        writer.nested(5, () => {
          this.#schemas.schema(schema);
        });
      writer.flag(4, parameter.required === true);
      writer.text(3, parameter.in);
      writer.text(2, parameter.name);
      writer.text(1, parameter.description);
    });
  }

  #writeNonBodyParameter(parameter: SwaggerParameter): void {
    const writer = this.#writer;
    const isQuery = parameter.in === 'query';
    writer.nested(2, () => {
      writer.nested(isQuery ? 3 : 4, () => {
        // The query message has an extra field (allow_empty_value = 5), which shifts the later
        // numbers.
        const shift = isQuery ? 1 : 0;
        writer.flag(19 + shift, parameter.uniqueItems === true);
        writer.text(5 + shift, parameter.type);
        writer.text(4, parameter.name);
        writer.text(3, parameter.description);
        writer.text(2, parameter.in);
        writer.flag(1, parameter.required === true);
      });
    });
  }
}
