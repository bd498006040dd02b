/* How DSN_RECORD of rollup-kernel/application/tables.h turns each field, (NAME, TYPE) or (NAME, TYPE, NUMBER), into a member of a struct
 * and into the text that schema.h parses. */
#ifndef COMMON_TABLES_RECORD_H
#define COMMON_TABLES_RECORD_H

/* clang-format off */

/* Each type calls `use` with its C type, its text, and what follows the member's name. */
#define DSN_TYPE_u8(use, name)      use(name, uint8_t, "u8", )
#define DSN_TYPE_u16(use, name)     use(name, uint16_t, "u16", )
#define DSN_TYPE_u32(use, name)     use(name, uint32_t, "u32", )
#define DSN_TYPE_u64(use, name)     use(name, uint64_t, "u64", )
#define DSN_TYPE_u128(use, name)    use(name, dsn_amount, "u128", )
#define DSN_TYPE_i64(use, name)     use(name, int64_t, "i64", )
#define DSN_TYPE_tez(use, name)     use(name, uint64_t, "tez", )
#define DSN_TYPE_time(use, name)    use(name, uint64_t, "time", )
#define DSN_TYPE_bool(use, name)    use(name, bool, "bool", )
#define DSN_TYPE__Bool(use, name)   use(name, bool, "bool", ) /* before C23, `bool` is a macro */
#define DSN_TYPE_address(use, name) use(name, struct dsn_address, "address", )
#define DSN_TYPE_token(use, name)   use(name, struct dsn_token, "token", )

#define DSN_TYPE_WITH_NUMBER_u8(use, name, decimals)   use(name, uint8_t, "u8." #decimals, )
#define DSN_TYPE_WITH_NUMBER_u16(use, name, decimals)  use(name, uint16_t, "u16." #decimals, )
#define DSN_TYPE_WITH_NUMBER_u32(use, name, decimals)  use(name, uint32_t, "u32." #decimals, )
#define DSN_TYPE_WITH_NUMBER_u64(use, name, decimals)  use(name, uint64_t, "u64." #decimals, )
#define DSN_TYPE_WITH_NUMBER_u128(use, name, decimals) use(name, dsn_amount, "u128." #decimals, )
#define DSN_TYPE_WITH_NUMBER_i64(use, name, decimals)  use(name, int64_t, "i64." #decimals, )
#define DSN_TYPE_WITH_NUMBER_text(use, name, size)     use(name, char, "text" #size, DSN_RECORD_SIZE(size))
#define DSN_TYPE_WITH_NUMBER_bytes(use, name, size)    use(name, uint8_t, "bytes" #size, DSN_RECORD_SIZE(size))

/* Only decimal digits mean the same in C and in the text. As part of a floating constant, "20u", "0x14" and "4 * 5" do not compile,
 * and "020" is another number. */
#define DSN_RECORD_SIZE(size) [(int)0x##size##p0 > 0 && (size) == (int)size##.0 ? (size) : -1]

#define DSN_RECORD_MEMBER(name, type, text, size) type name size;
#define DSN_RECORD_TEXT(name, type, text, size)   #name ": " text

#define DSN_RECORD_PLAIN(use, name, type)          DSN_TYPE_##type(use, name)
#define DSN_RECORD_NUMBER(use, name, type, number) DSN_TYPE_WITH_NUMBER_##type(use, name, number)
#define DSN_RECORD_FOURTH(a, b, c, chosen, ...)    chosen
#define DSN_RECORD_PARTS(...)                      __VA_ARGS__
#define DSN_RECORD_FIELD(use, field)               DSN_RECORD_TYPED(use, DSN_RECORD_PARTS field)
#define DSN_RECORD_TYPED(use, ...) \
    DSN_RECORD_FOURTH(__VA_ARGS__, DSN_RECORD_NUMBER, DSN_RECORD_PLAIN, DSN_A_FIELD_NEEDS_A_TYPE, )(use, __VA_ARGS__)

/* Each of up to TABLE_FIELDS_MAX fields, with `gap` between them. */
#define DSN_RECORD_EACH(use, gap, ...)                                                                                  \
    DSN_RECORD_COUNTED(__VA_ARGS__, DSN_RECORD_16, DSN_RECORD_15, DSN_RECORD_14, DSN_RECORD_13, DSN_RECORD_12,          \
                       DSN_RECORD_11, DSN_RECORD_10, DSN_RECORD_9, DSN_RECORD_8, DSN_RECORD_7, DSN_RECORD_6,            \
                       DSN_RECORD_5, DSN_RECORD_4, DSN_RECORD_3, DSN_RECORD_2, DSN_RECORD_1, )(use, gap, __VA_ARGS__)
#define DSN_RECORD_COUNTED(a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, chosen, ...) chosen
#define DSN_RECORD_1(use, gap, field)       DSN_RECORD_FIELD(use, field)
#define DSN_RECORD_2(use, gap, field, ...)  DSN_RECORD_FIELD(use, field) gap DSN_RECORD_1(use, gap, __VA_ARGS__)
#define DSN_RECORD_3(use, gap, field, ...)  DSN_RECORD_FIELD(use, field) gap DSN_RECORD_2(use, gap, __VA_ARGS__)
#define DSN_RECORD_4(use, gap, field, ...)  DSN_RECORD_FIELD(use, field) gap DSN_RECORD_3(use, gap, __VA_ARGS__)
#define DSN_RECORD_5(use, gap, field, ...)  DSN_RECORD_FIELD(use, field) gap DSN_RECORD_4(use, gap, __VA_ARGS__)
#define DSN_RECORD_6(use, gap, field, ...)  DSN_RECORD_FIELD(use, field) gap DSN_RECORD_5(use, gap, __VA_ARGS__)
#define DSN_RECORD_7(use, gap, field, ...)  DSN_RECORD_FIELD(use, field) gap DSN_RECORD_6(use, gap, __VA_ARGS__)
#define DSN_RECORD_8(use, gap, field, ...)  DSN_RECORD_FIELD(use, field) gap DSN_RECORD_7(use, gap, __VA_ARGS__)
#define DSN_RECORD_9(use, gap, field, ...)  DSN_RECORD_FIELD(use, field) gap DSN_RECORD_8(use, gap, __VA_ARGS__)
#define DSN_RECORD_10(use, gap, field, ...) DSN_RECORD_FIELD(use, field) gap DSN_RECORD_9(use, gap, __VA_ARGS__)
#define DSN_RECORD_11(use, gap, field, ...) DSN_RECORD_FIELD(use, field) gap DSN_RECORD_10(use, gap, __VA_ARGS__)
#define DSN_RECORD_12(use, gap, field, ...) DSN_RECORD_FIELD(use, field) gap DSN_RECORD_11(use, gap, __VA_ARGS__)
#define DSN_RECORD_13(use, gap, field, ...) DSN_RECORD_FIELD(use, field) gap DSN_RECORD_12(use, gap, __VA_ARGS__)
#define DSN_RECORD_14(use, gap, field, ...) DSN_RECORD_FIELD(use, field) gap DSN_RECORD_13(use, gap, __VA_ARGS__)
#define DSN_RECORD_15(use, gap, field, ...) DSN_RECORD_FIELD(use, field) gap DSN_RECORD_14(use, gap, __VA_ARGS__)
#define DSN_RECORD_16(use, gap, field, ...) DSN_RECORD_FIELD(use, field) gap DSN_RECORD_15(use, gap, __VA_ARGS__)

/* clang-format on */

#endif
