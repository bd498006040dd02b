/* The election: its seats, its candidates and the price of a seat. */

import {ask} from './observer.js';
import {fields, heading, mono, note, problem, section, table, tez} from './parts.js';
import {period, whole} from './text.js';

/**
 * @typedef {{name: string, mutez: string}} Bond
 * @typedef {{contract: string, seats: number, guarded: boolean, minimum_mutez: string, period_seconds: number}} Terms
 * @typedef {{l1_level: number, price_mutez: string, members: Bond[], candidates: (Bond & {address: string, answers: boolean})[]}} Snapshot
 */

/** @param {Bond} [bond] */
const bondText = bond => !bond ? 'Unknown' : bond.mutez === '0' ? 'Under notice, slashed or withdrawn' : tez(bond.mutez);

/** @param {Snapshot} snapshot */
const candidatesSection = ({candidates, l1_level: level}) => section('Candidates',
  !candidates.length ? note('Nobody waits for a seat.') : table(['Name', 'Bond', 'Address', 'Its node'], candidates.map(
    ({name, mutez, address, answers}) => [mono(name), tez(mutez), mono(address), answers ? 'Answers' : 'Has not answered'])),
  note(`Bonds and candidates are those of L1 level ${whole(level)}. A later change counts from the next period.`));

export async function electionView() {
  /** @type {{terms: ?Terms, elected: string[], overdue: boolean, snapshot: ?Snapshot}} */
  const {terms, elected, overdue, snapshot} = await ask('election');
  if (!terms) return [heading('Seats'), note('This network holds no election. A quorum of its members appoints new ones.')];
  return [
    heading('Seats'),
    note('Anybody who locks tez on L1 can win a seat in the committee. Bonds insure no rollup, and elections are experimental.'),
    overdue ? problem('A change of seat is overdue. The command dsn election status shows which members have not signed it.') : '',
    snapshot ? '' : problem('Bonds and candidates are unknown, because too few members report the same block of L1 so far.'),
    fields([
      ['Price of a seat', snapshot && tez(snapshot.price_mutez)],
      ['Seats taken', `${elected.length} of ${terms.seats}`],
      ['Minimum bond', tez(terms.minimum_mutez)],
      ['Period', `${period(1000 * terms.period_seconds)}, in which at most one seat changes`],
      ['Terms', terms.guarded ? 'Guarded: elected members hold less than a third of the stake.' :
        'Open: whoever buys a third of the stake can halt or fork the network.'],
      ['Contract', mono(terms.contract)]]),
    section('Elected members', !elected.length ? note('Nobody has a seat.') : table(['Name', 'Bond'],
      elected.map(name => [mono(name), bondText(snapshot?.members.find(member => member.name === name))]))),
    snapshot ? candidatesSection(snapshot) : ''];
}
