//! Who is signed in to the pages of a node, and as whom. The node is a process, and the domain a real Samba.

mod domain;
mod guesses;
mod local_accounts;
mod names;
mod old_backup;
mod other_domains;
mod own_phone;
mod relay;
mod roles;
mod site;
mod verdict;
