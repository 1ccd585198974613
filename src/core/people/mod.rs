//! People as sessions and features see them: the user list, the phone book, what each person has chosen, and who has access.

pub mod access;
pub mod api_token;
pub mod appearance;
pub mod centre;
pub mod generated_address;
pub mod lync_presence;
pub mod nearest;
pub mod person_id;
pub mod phone_book;
pub mod text_rows;
pub mod user_index;
pub mod user_list;
pub mod user_profile;
