//! Counts transactions, and adds up their bytes.

use dsn::{state, Application, Context};

struct Counter;

impl Application for Counter {
    fn apply(transaction: &[u8], _context: &Context) {
        state::put_u64("count", &[], state::get_u64("count", &[]) + 1);
        state::put_u64("bytes", &[], state::get_u64("bytes", &[]) + transaction.len() as u64);
    }
}

dsn::application!(Counter);

#[cfg(test)]
mod tests {
    use dsn::{state, test};

    #[test]
    fn counts() {
        test::begin(&[]);
        assert!(test::apply(b"hello"));
        assert!(test::apply(b"world!"));
        test::end_block();
        assert_eq!(state::get_u64("count", &[]), 2);
        assert_eq!(state::get_u64("bytes", &[]), 11);
        assert!(test::deposit(b"", 5));
        assert_eq!(test::withdrawn(&[0; 22]), 5);
    }
}
