//! Fails a migration that drops, moves or leaves behind rows which a walk has not had. `walk.rs` has the invariant.
use crate::migration::Migration;
use crate::table::{count_by_name, NAME_BYTES_MAX};
use crate::walk_records::{delete_all, load, require, store, Conversion, Id, Name, Place, TableUse, Walk, CONVERSION_KEY};
use crate::writes;

const EARLY: &str = "migrate returned true before for_rows did";
pub(crate) const REMOVED: &str = "it was dropped or moved before for_rows returned true";
pub(crate) const GROWN: &str = "it got more rows after for_rows returned true; do not call that line again";
pub(crate) const REPLACED: &str = "replace it only once, after the last for_rows";
const UNSEEN: &str = "it was dropped with rows that it got after for_rows returned true";

fn is_unfinished(id: &Id, walk: &Walk) -> bool {
    walk.has_rows_left && !walk.is_detached && walk.has_rows_above(id)
}

/// Release 0.3.0 had one walk in a call, and such a walk may be a search that stops when it has found its row.
fn may_stop(conversion: &Conversion, id: &Id) -> bool {
    *id == conversion.id && conversion.joined_in < conversion.ran_in
}

/// Whether the table was moved aside, and exactly the walk's rows have come back. Nothing reads the others where they are.
/// A single row is taken on purpose, because any small test would show that mistake.
fn is_half_returned(id: &Id, walk: &Walk) -> bool {
    let origin = load::<TableUse>(&id[..NAME_BYTES_MAX]).moved_from;
    walk.given > 1 && origin[0] != 0 && load::<TableUse>(&origin).moved_from[0] == 0 && count_by_name(&origin) == walk.given
}

/// Whether the last walk has stopped on purpose, and its table has only got another name since.
fn is_renamed(conversion: &Conversion) -> bool {
    let is_kept = conversion.kept_in[0] != 0 && count_by_name(&conversion.kept_in) > 0;
    is_kept && may_stop(conversion, &conversion.id) && count_by_name(&conversion.id[..NAME_BYTES_MAX]) == 0
}

/// Ends the walks of a table. The last walk's loss is only noted, because the application may yet clear the cursor.
fn detach(conversion: &mut Conversion, table: Name, is_drop: bool) {
    let (mut has_walks, mut is_passed) = (false, false);

    for (id, walk) in conversion.walks().filter(|(id, walk)| id[..NAME_BYTES_MAX] == table && !walk.is_detached) {
        if is_unfinished(&id, &walk) && (is_drop || walk.has_written || !may_stop(conversion, &id)) {
            require(id == conversion.id, &table, REMOVED);
            conversion.has_lost_rows = true;
        }
        has_walks = true;
        is_passed |= !is_drop || walk.done_in == 0 || !walk.has_rows_above(&id);
        store(&id, &Walk { is_detached: true, ..walk });
    }
    require(is_passed || !has_walks, &table, UNSEEN);
}

/// Before the rows of a table are dropped, or moved away, at `place`.
pub(crate) fn note_removal(table: Name, has_rows: bool, is_drop: bool, place: Place) {
    let (mut conversion, mut used): (Conversion, TableUse) = (load(CONVERSION_KEY), load(&table));

    if conversion.ran_in == 0 {
        // Any other table may be dropped to be filled anew.
        used.is_dropped_early |= has_rows && is_drop && used.moved_from[0] != 0;
        return store(&table, &used);
    }
    if has_rows && used.is_refilled && conversion.has_repeated {
        require(used.removed_at != place, &table, REPLACED);
        used.is_emptied_again = true;
    }
    used.is_dropped_early |= has_rows && is_drop && load::<Walk>(&conversion.id).done_in == 0;
    detach(&mut conversion, table, is_drop);
    store(&table, &TableUse { removed_at: place, ..used });
    store(CONVERSION_KEY, &conversion);
}

/// Before a table gets the rows of `moved_from`, if that one `has_rows`.
pub(crate) fn note_move_to(table: Name, moved_from: Name, has_rows: bool) {
    let (mut conversion, used): (Conversion, TableUse) = (load(CONVERSION_KEY), load(&table));
    let is_refilled = used.removed_at != Place::default();

    require(has_rows || !used.is_emptied_again, &table, REPLACED);
    detach(&mut conversion, table, false);
    let is_moved_late = conversion.ran_in > 0;
    store(&table, &TableUse { moved_from, is_moved_late, is_refilled, is_emptied_again: false, is_dropped_early: false, ..used });
    if is_refilled {
        conversion.refilled = table;
    }
    if conversion.has_lost_rows && (conversion.id[..NAME_BYTES_MAX] == moved_from || conversion.kept_in == moved_from) {
        conversion.kept_in = table;
    }
    store(CONVERSION_KEY, &conversion);
}

/// A native test may have moved tables, and an earlier callback may have written.
pub(crate) fn begin_call(migration: &Migration) {
    if migration.call == 0 {
        delete_all();
    }
    writes::take();
}

pub(crate) fn end_call(migration: &Migration, is_done: bool) {
    let conversion: Conversion = load(CONVERSION_KEY);

    if is_done {
        refuse_rows_left(&conversion, &migration.cursor);
        return delete_all();
    }
    for (id, walk) in conversion.walks().filter(|(_, walk)| walk.done_in > 0 && !walk.is_replaced) {
        // A table that has taken the place of its own may have rows of another size, which cannot be read.
        let has_late_rows = !walk.is_detached && walk.has_rows_above(&id);

        if has_late_rows != walk.has_late_rows {
            store(&id, &Walk { has_late_rows, ..walk });
        }
    }
}

fn refuse_rows_left(conversion: &Conversion, cursor: &[u8; 64]) {
    let is_ended = conversion.is_overwritten(cursor);
    let mut oldest = None;

    require(is_ended || !conversion.has_lost_rows || is_renamed(conversion), &conversion.id, REMOVED);
    for (id, walk) in conversion.walks().filter(|(id, walk)| !(walk.is_detached || is_ended && *id == conversion.id)) {
        // Of the rows that came late, it has changed some and would not get the others. One of the two is wrong.
        require(!(walk.has_changed_late_rows && walk.done_in > 0 && walk.has_rows_above(&id)), &id, GROWN);

        if is_unfinished(&id, &walk) && (!may_stop(conversion, &id) || is_half_returned(&id, &walk)) {
            oldest = Some(id);
        }
    }
    if let Some(id) = oldest {
        require(false, &id, EARLY);
    }
}
