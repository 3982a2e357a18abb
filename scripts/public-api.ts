/**
 * Reads the exports of a module, with their signatures and doc comments. It calls the compiler's own API, because TypeDoc
 * does not support TypeScript 7. Members with the tag `@internal` are left out, and so are constructors without a description.
 */
import { fileURLToPath } from 'node:url'
import {
  InternalSymbolName,
  isClassDeclaration,
  isInterfaceDeclaration,
  isPropertyDeclaration,
  isPropertySignatureDeclaration,
  isTypeAliasDeclaration,
  type Node,
} from 'typescript/ast'
import {
  API,
  type Checker,
  type Symbol as CompilerSymbol,
  SignatureKind,
  SymbolFlags,
  type Type,
  TypeFormatFlags,
} from 'typescript/sync'
import { defined } from '../src/base/assert.ts'

export interface ApiMember {
  readonly name: string
  /** On one line, without `readonly` and `| undefined` on optional properties. */
  readonly signature: string
  /** Markdown on one line. Empty without a doc comment. */
  readonly doc: string
}

export interface ApiExport extends ApiMember {
  readonly kind: 'class' | 'interface' | 'type' | 'function' | 'constant' | 'service'
  /** The members that it declares itself. Those of a service are its methods. */
  readonly members: readonly ApiMember[]
}

const root = fileURLToPath(new URL('..', import.meta.url))
const format = TypeFormatFlags.NoTruncation | TypeFormatFlags.UseAliasDefinedOutsideCurrentScope

/** @param entry the path of a module, from the root of the repository */
export function readPublicApi(entry: string): ApiExport[] {
  using api = new API({ cwd: root })
  const { options } = api.parseConfigFile(`${root}tsconfig.json`)
  const { checker } = api.createProgram([root + entry], options).getProject()
  const module = defined(checker.getSymbolOfSourceFile(root + entry), `${entry} is a module`)
  return checker
    .getExportsOfModule(module)
    .map((symbol) => (symbol.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol))
    .map((symbol) => ({ name: symbol.name, doc: readDoc(checker, symbol), ...readShape(checker, symbol) }))
}

function readShape(checker: Checker, symbol: CompilerSymbol): Omit<ApiExport, 'name' | 'doc'> {
  const node = declarationOf(symbol)
  if (isClassDeclaration(node) || isInterfaceDeclaration(node)) {
    const kind = isClassDeclaration(node) ? 'class' : 'interface'
    const heritage = node.heritageClauses?.map((clause) => clause.getText()) ?? []
    const signature = tidy([kind, symbol.name + typeParameters(node.typeParameters), ...heritage].join(' '))
    return { kind, signature, members: readOwnMembers(checker, symbol) }
  }
  if (isTypeAliasDeclaration(node)) {
    const signature = tidy(`type ${symbol.name}${typeParameters(node.typeParameters)} = ${node.type.getText()}`)
    return { kind: 'type', signature, members: [] }
  }
  if (symbol.flags & SymbolFlags.Function) {
    return { kind: 'function', signature: readMember(checker, symbol).signature, members: [] }
  }
  const type = checker.getTypeOfSymbol(symbol)
  const methods = checker.getPropertyOfType(type, 'methods')
  const properties = checker.getPropertiesOfType(methods === undefined ? type : checker.getTypeOfSymbol(methods))
  const members = properties.map((property) => readMember(checker, property))
  return { kind: methods === undefined ? 'constant' : 'service', signature: `const ${symbol.name}`, members }
}

function readOwnMembers(checker: Checker, owner: CompilerSymbol): ApiMember[] {
  const type = checker.getDeclaredTypeOfSymbol(owner)
  const isInherited = ({ name }: CompilerSymbol): boolean =>
    type.isClassOrInterface() && checker.getBaseTypes(type).some((base) => checker.getPropertyOfType(base, name))
  const isListed = (member: CompilerSymbol): boolean =>
    (member.flags & (SymbolFlags.Property | SymbolFlags.Method | SymbolFlags.Accessor)) !== 0 &&
    !/^(#|__|prototype$)/.test(member.name) &&
    !checker.getJsDocTagsOfSymbol(member).some(({ name }) => name === 'internal')
  const statics = [...owner.getExports().values()].filter(isListed).map((member) => readMember(checker, member))
  const members = [...owner.getMembers().values()].filter((member) => isListed(member) && !isInherited(member))
  return [
    ...readConstructor(checker, owner),
    ...statics.map((member) => ({ ...member, signature: `${owner.name}.${member.signature}` })),
    ...members.map((member) => readMember(checker, member)),
  ]
}

function readConstructor(checker: Checker, owner: CompilerSymbol): ApiMember[] {
  const symbol = owner.getMembers().get(InternalSymbolName.Constructor)
  if (symbol === undefined || checker.getDocumentationCommentOfSymbol(symbol) === '') return []
  const parameters = printSignature(checker, checker.getTypeOfSymbol(owner), SignatureKind.Construct)
  const signature = defined(parameters, `${owner.name} has a constructor`).replace(/^new /, `new ${owner.name}`)
  return [{ name: 'constructor', signature, doc: readDoc(checker, symbol) }]
}

function readMember(checker: Checker, symbol: CompilerSymbol): ApiMember {
  const { name } = symbol
  const node = declarationOf(symbol)
  const doc = readDoc(checker, symbol)
  // The checker would expand aliases such as `Reason`, so a property's type is copied from the source.
  if ((isPropertySignatureDeclaration(node) || isPropertyDeclaration(node)) && node.type !== undefined) {
    const text = node.type.getText()
    const annotation = symbol.flags & SymbolFlags.Optional ? `?: ${text.replace(/ \| undefined$/, '')}` : `: ${text}`
    return { name, doc, signature: name + tidy(annotation) }
  }
  const type = checker.getTypeOfSymbol(symbol)
  const call = printSignature(checker, type, SignatureKind.Call)
  return { name, doc, signature: name + (call ?? `: ${tidy(checker.typeToString(type, node, format))}`) }
}

/** Prints the first overload, or returns undefined if the type has no signature of that kind. */
function printSignature(checker: Checker, type: Type, kind: SignatureKind): string | undefined {
  const [signature] = checker.getSignaturesOfType(type, kind)
  return signature && tidy(checker.signatureToString(signature, signature.declaration?.resolve(), format))
}

function readDoc(checker: Checker, symbol: CompilerSymbol): string {
  const tags = checker.getJsDocTagsOfSymbol(symbol).map(({ name, text = '' }) => {
    if (name === 'param') return `${text.replace(/^options (`\w+`):/, '$1:').replace(/^(\w+) /, '`$1`: ')}.`
    if (name === 'throws') return `Throws ${text.replaceAll(/(?<!`)\b[A-Z][a-z]\w+/g, '`$&`')}.`
    throw new Error(`the doc comment of ${symbol.name} has the tag @${name}, which the reference cannot show`)
  })
  return [checker.getDocumentationCommentOfSymbol(symbol), ...tags].join(' ').replaceAll(/\s+/g, ' ').trim()
}

function declarationOf(symbol: CompilerSymbol): Node {
  return defined(symbol.declarations[0]?.resolve(), `${symbol.name} is declared`)
}

function typeParameters(parameters: readonly Node[] | undefined): string {
  return parameters === undefined ? '' : `<${parameters.map((parameter) => parameter.getText()).join(', ')}>`
}

function tidy(code: string): string {
  return code
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/readonly (?=\w+\??:)/g, '')
    .replaceAll(/(\w\?: [^;]+?) \| undefined(?=;| \})/g, '$1')
    .replaceAll('; }', ' }')
    .replaceAll('Buffer<ArrayBufferLike>', 'Buffer')
    .replace('= | ', '= ')
}
