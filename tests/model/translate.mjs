// Translates the definitions of a parsed Quint module into the circuit. It refuses what it cannot translate exactly,
// such as a look-up that may fail, or a list whose length depends on a choice.
import {builtins, fixedKeys} from './builtins.mjs';
import {FALSE, TRUE, and, any, input, isConstant, not} from './circuit.mjs';
import {bool, compound, constant, fromKey, merge, oneHot, select, set} from './values.mjs';

function once(compute) {
  let value;
  return () => (value ??= compute());
}

// A scope maps the ids of parameters and local definitions to functions that give their values.
const extend = (scope, pairs) => Object.assign(Object.create(scope), Object.fromEntries(pairs));
const bind = (scope, lambda, values) => extend(scope, lambda.params.map((param, i) => [param.id, () => values[i]]));

export class Translator {
  // `state` is a record with the value of each variable.
  constructor(model, state) {
    this.model = model;
    this.state = state;
    this.globals = new Map();
  }

  value(expr, scope = null) {
    try {
      return this.#value(expr, scope);
    } catch (error) {
      throw error.isLocated ? error : Object.assign(new Error(`${this.model.locate(expr.id)}: ${error.message}`), {isLocated: true});
    }
  }

  #value(expr, scope) {
    switch (expr.kind) {
      case 'int': return constant(Number(expr.value));
      case 'bool': case 'str': return constant(expr.value);
      case 'name': return this.#lookUp(expr, scope);
      case 'lambda': return (...values) => this.value(expr.expr, bind(scope, expr, values));
      case 'let': return this.value(expr.expr, this.#define(expr.opdef, scope));
      default: return this.#apply(expr, scope);
    }
  }

  #define(def, scope) {
    return extend(scope, [[def.id, once(() => this.value(def.expr, scope))]]);
  }

  #lookUp(expr, scope) {
    const def = this.model.table.get(expr.id);
    if (scope?.[def.id]) return scope[def.id]();
    if (def.kind === 'var') return this.state.parts.get(def.name);
    if (!this.globals.has(def.id)) this.globals.set(def.id, this.value(def.expr));
    return this.globals.get(def.id);
  }

  #apply(expr, scope) {
    const arg = i => this.value(expr.args[i], scope);
    const untilFalse = negate => expr.args.reduce((bit, _, i) => (bit === FALSE ? bit : and(bit, negate(arg(i).bit, i))), TRUE);
    if (this.model.table.has(expr.id)) return this.#lookUp(expr, scope)(...expr.args.map((_, i) => arg(i)));
    switch (expr.opcode) {
      case 'and': return bool(untilFalse(bit => bit));
      case 'or': return bool(not(untilFalse(not)));
      case 'implies': return bool(not(untilFalse((bit, i) => (i === 0 ? bit : not(bit)))));
      case 'ite': {
        const condition = arg(0).bit;
        return isConstant(condition) ? arg(condition === TRUE ? 1 : 2) : merge(condition, arg(1), arg(2));
      }
    }
    if (!Object.hasOwn(builtins, expr.opcode)) throw new Error(`the operator ${expr.opcode} has no translation`);
    return builtins[expr.opcode](...expr.args.map((_, i) => arg(i)));
  }

  // Any element of the set, by fresh inputs.
  #choose(expr, scope) {
    const keys = e => fixedKeys(this.value(e, scope));
    if (expr.opcode === 'powerset') return set(keys(expr.args[0]).map(key => [key, input()]));
    if (expr.opcode === 'setOfMaps') return compound('map', keys(expr.args[0]).map(key => [key, this.#choose(expr.args[1], scope)]));
    const options = keys(expr);
    return select(oneHot(options.length, input).bits.map((bit, i) => [fromKey(options[i]), bit]));
  }

  // An action as {enabled, next, calls}. `next` is a record of the variables that it assigns. `calls` are the outermost
  // named actions in it, as {bit, name, args}. They must make no further choice, so that Quint can repeat them.
  action(expr, scope = null, mayChoose = true) {
    const def = expr.kind === 'let' ? expr.opdef : this.model.table.get(expr.id);
    if (!mayChoose && (def?.qualifier === 'nondet' || expr.opcode === 'actionAny'))
      throw new Error(`${this.model.locate(expr.id)}: only init and step may make a choice`);

    if (def?.qualifier === 'nondet') {
      const chosen = this.#choose(def.expr.args[0], scope);
      return this.action(expr.expr, extend(scope, [[def.id, () => chosen]]));
    }
    if (expr.kind === 'let') return this.action(expr.expr, this.#define(def, scope), mayChoose);
    if (def?.qualifier === 'action') return this.#call(def, (expr.args ?? []).map(arg => this.value(arg, scope)));
    if (expr.opcode === 'actionAll') return this.#all(expr.args, scope, mayChoose);
    if (expr.opcode === 'actionAny') return this.#any(expr.args.map(arg => this.action(arg, scope)));
    if (expr.opcode === 'assign')
      return {enabled: TRUE, next: compound('record', [[expr.args[0].name, this.value(expr.args[1], scope)]]), calls: []};
    return {enabled: this.value(expr, scope).bit, next: compound('record', []), calls: []};
  }

  #call(def, args) {
    const [body, scope] = args.length > 0 ? [def.expr.expr, bind(null, def.expr, args)] : [def.expr, null];
    return {...this.action(body, scope, false), calls: [{bit: TRUE, name: def.name, args}]};
  }

  #all(exprs, scope, mayChoose) {
    let whole = {enabled: TRUE, next: compound('record', []), calls: []};
    for (const expr of exprs) {
      if (whole.enabled === FALSE) break;
      const {enabled, next, calls} = this.action(expr, scope, mayChoose);
      whole = {enabled: and(whole.enabled, enabled), next: compound('record', [...whole.next.parts, ...next.parts]),
        calls: [...whole.calls, ...calls]};
    }
    return whole;
  }

  #any(branches) {
    const {bits} = oneHot(branches.length, input);
    const possible = branches.map((branch, i) => [branch.next, and(bits[i], branch.enabled)]).filter(([, bit]) => bit !== FALSE);
    return {
      enabled: any(possible.map(([, bit]) => bit)),
      next: possible.length > 0 ? select(possible) : this.state,
      calls: branches.flatMap((branch, i) => branch.calls.map(call => ({...call, bit: and(bits[i], call.bit)}))),
    };
  }
}
