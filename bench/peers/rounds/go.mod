module rounds

go 1.19
